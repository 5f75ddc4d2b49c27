<!-- A dashboard in the list: its name, and a sketch of its layout. -->
<script lang="ts">
  import { Resource } from '../../api/resource.svelte';
  import { describe } from '../../api/tree';
  import type { Child } from '../../api/types';
  import { title } from '../../format/paths';
  import { useSites } from '../../state/overview.svelte';
  import { route } from '../../state/route.svelte';
  import Icon from '../../ui/Icon.svelte';
  import { dashboardOf, isKnown, sizeOf, TYPES } from './model';

  let { of: child }: { of: Child } = $props();

  const sites = useSites();
  const path = $derived(child.path);
  const loaded = new Resource(async (signal) => dashboardOf(await describe(path, signal)));
</script>

<a class="card" href={route.to('dashboards', { path })} title={path}>
  <span class="sketch muted" aria-hidden="true">
    {#each loaded.value?.widgets.filter(isKnown) ?? [] as widget, i (i)}
      {const [width, height] = $derived(sizeOf(widget))}
      <i style:grid-area="span {height} / span {width}"><Icon name={TYPES[widget.type].icon} size={13} /></i>
    {/each}
  </span>
  <span class="about">
    <strong class="clip">{title(child)}</strong>
    <span class="muted clip">{loaded.value?.description || path}</span>
    <span class="hint row"><Icon name="node" size={12} />{sites.title(sites.of(path))}</span>
  </span>
</a>

<style>
  a:hover {
    border-color: var(--line-strong);
  }
  .sketch {
    display: grid;
    grid-auto-rows: minmax(3px, 1fr);
    grid-template-columns: repeat(12, minmax(0, 1fr));
    gap: 4px;
    height: 168px;
    overflow: hidden;
    padding: 12px;
    border-bottom: 1px solid var(--line);
    background: var(--sunken);
  }
  i {
    display: flex;
    align-items: center;
    justify-content: center;
    overflow: hidden;
    border: 1px solid var(--line);
    border-radius: 4px;
    background: var(--raised);
  }
  .about {
    display: grid;
    gap: 2px;
    padding: 12px 16px;
  }
  .hint {
    gap: 6px;
    margin-top: 6px;
  }
</style>
