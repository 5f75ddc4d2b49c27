<!-- Finds a context and chooses among its variables, or among what can be commanded there. -->
<script lang="ts">
  import { untrack } from 'svelte';
  import { Resource } from '../api/resource.svelte';
  import { describe, find, isListed } from '../api/tree';
  import type { Context } from '../api/types';
  import { title } from '../format/paths';
  import { caption } from '../format/words';
  import { useSites } from '../state/overview.svelte';
  import Empty from '../ui/Empty.svelte';
  import SearchField from '../ui/SearchField.svelte';
  import Loaded from '../ui/Loaded.svelte';
  import Value from '../ui/Value.svelte';
  import { isCharted, splitAddress } from './series';
  import { shownAs } from './traffic';

  interface Props {
    picked: string[];
    /** How many may be chosen. */
    limit: number;
    offer: 'numbers' | 'values' | 'commands';
    /** Only contexts at and below it are offered. */
    root: string;
  }
  let { picked = $bindable(), limit, offer, root }: Props = $props();

  const sites = useSites();
  let text = $state('');
  let opened = $state(untrack(() => splitAddress(picked.at(-1) ?? '')[0]));

  const found = new Resource(async (signal) => {
    const query = { text: text.trim(), path: root, limit: 200 };
    const page = await find(query.text ? query : { ...query, kind: 'device' }, signal);
    return { ...page, children: page.children.filter((c) => isListed(c) && (c.kind ?? 'folder') !== 'folder') };
  });
  const path = $derived(opened || found.value?.children[0]?.path);
  const context = new Resource(async (signal) => (path ? describe(path, signal) : null));

  function entries({ variables, functions }: Context) {
    if (offer === 'commands') return [...variables.filter((v) => v.writable), ...functions];
    const offered = variables.filter((v) => (offer === 'numbers' ? isCharted(v.type) : v.type !== 'table'));
    return offered.toSorted((a, b) => Number(Boolean(b.unit)) - Number(Boolean(a.unit)));
  }

  function toggle(address: string) {
    if (limit === 1) picked = [address];
    else picked = picked.includes(address) ? picked.filter((one) => one !== address) : [...picked, address];
  }
</script>

<SearchField
  label="Find a device"
  placeholder="Find a device or another context by its name or path"
  bind:value={text}
  oninput={() => (opened = '')}
  onkeydown={(event) => event.key === 'Enter' && event.preventDefault()}
  grow={false}
/>
<div class="panes">
  <div class="pane" role="group" aria-label="Contexts">
    <Loaded from={found}>
      {#snippet children(page)}
        {#each page.children as child (child.path)}
          {const count = $derived(picked.filter((address) => splitAddress(address)[0] === child.path).length)}
          <button
            type="button"
            class="row"
            title={child.path}
            aria-pressed={child.path === path}
            onclick={() => (opened = child.path)}
          >
            <span class="clip name">{title(child)}</span>
            <span class="grow clip muted small">{sites.title(sites.of(child.path))}</span>
            {#if count}<span class="badge number">{count}</span>{/if}
          </button>
        {:else}<Empty icon="search" title="Nothing found" />{/each}
        {#if page.next}<p class="hint pad">There are more. Type to narrow the list.</p>{/if}
      {/snippet}
    </Loaded>
  </div>
  <div class="pane" role="group" aria-label="Variables">
    <Loaded from={context}>
      {#snippet children(described)}
        {#each described ? entries(described) : [] as entry, i (i)}
          {const address = $derived(`${described?.path}:${entry.name}`)}
          <label class="row" title={entry.description}>
            <input
              type={limit === 1 ? 'radio' : 'checkbox'}
              checked={picked.includes(address)}
              disabled={limit > 1 && picked.length >= limit && !picked.includes(address)}
              onchange={() => toggle(address)}
            />
            <span class="grow clip">{caption(entry.name)}</span>
            {#if 'quality' in entry && entry.quality === 'good'}
              <span class="muted clip">
                <Value {...shownAs(entry.name, entry.value, entry.unit)} type={entry.type} />
              </span>
            {/if}
          </label>
        {:else}{#if described}<Empty icon="info" title="It has none to choose from" />{/if}{/each}
      {/snippet}
    </Loaded>
  </div>
</div>

<style>
  .panes {
    display: grid;
    grid-template: minmax(0, 1fr) / repeat(2, minmax(0, 1fr));
    gap: 8px;
    height: min(380px, 50dvh);
  }
  .pane {
    overflow: auto;
    padding: 4px;
    border: 1px solid var(--line);
    border-radius: var(--radius);
  }
  .pane .row {
    width: 100%;
    height: 32px;
    padding: 0 8px;
    border-radius: 4px;
    cursor: pointer;
  }
  .pane .row:hover {
    background: var(--hover);
  }
  .pane .row[aria-pressed='true'] {
    background: var(--accent-soft);
    color: var(--accent);
  }
  .name {
    max-width: 70%;
  }
  @media (max-width: 760px) {
    .panes {
      grid-template: repeat(2, minmax(0, 1fr)) / minmax(0, 1fr);
    }
  }
</style>
