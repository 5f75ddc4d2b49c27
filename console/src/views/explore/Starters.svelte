<!-- A few charts of the dashboards, to start exploring from. -->
<script lang="ts">
  import { Resource } from '../../api/resource.svelte';
  import { describe, find } from '../../api/tree';
  import { title } from '../../format/paths';
  import { confined } from '../../history/promql';
  import { route } from '../../state/route.svelte';
  import Icon from '../../ui/Icon.svelte';
  import { dashboardOf, resolve, type Dashboard } from '../dashboards/model';

  const MAX = 6;

  function chartsOf({ context, root, pickers, widgets }: Dashboard) {
    if (pickers.length) return []; // its charts depend on what is picked there
    return widgets
      .filter((widget) => widget.type === 'chart' && widget.title)
      .map((widget) => ({
        label: `${title(context)}: ${widget.title}`,
        v: widget.variables?.map((address) => resolve(root, address)).join(' '),
        q: widget.query && confined(widget.query, root),
      }));
  }

  const charts = new Resource(async (signal) => {
    const { children } = await find({ kind: 'dashboard', limit: MAX }, signal);
    const contexts = await Promise.all(children.map(({ path }) => describe(path, signal)));
    return contexts.map(dashboardOf).flatMap(chartsOf).slice(0, MAX);
  });
</script>

<div class="stack tight">
  {#each charts.value ?? [] as { label, v, q }, i (i)}
    <a class="button" href={route.to('explore', { v, q })}><Icon name="explore" /><span class="clip">{label}</span></a>
  {/each}
</div>
