<!-- Writes a query from four choices. The PromQL tab shows what it wrote. -->
<script lang="ts">
  import { Resource } from '../../api/resource.svelte';
  import { caption } from '../../format/words';
  import { labelNames, labelValues, metrics } from '../../history/prometheus';
  import { selector } from '../../history/promql';
  import { useSites } from '../../state/overview.svelte';
  import { route } from '../../state/route.svelte';
  import Failure from '../../ui/Failure.svelte';

  const COMBINED = { '': 'Each device', sum: 'Total', avg: 'Average', max: 'Highest', min: 'Lowest', count: 'Count' };
  /** The node reports one unit for each variable name. Other units often differ between devices, like W and kW. */
  const UNITS = ['%', 'B', 'B/s', 'bit/s'];

  const sites = useSites();
  const choice = $derived(Object.fromEntries(new URLSearchParams(route.params.build)));
  const name = $derived(choice.name ?? '');
  const names = new Resource(metrics);
  const labels = new Resource(labelNames);
  const nodes = new Resource(async (signal) => (name ? labelValues('node', selector(name), signal) : []));

  function change(key: string, value: string) {
    const next: Record<string, string | undefined> = {
      ...choice,
      ...(key === 'name' ? { node: '' } : {}),
      [key]: value,
    };
    const series = selector(next.name ?? '', next.node ? [`node=${JSON.stringify(next.node)}`] : []);
    const by = next.by ? ` by (${selector(next.by).replace(/[{}]/g, '')}) ` : '';
    const q = next.combine ? `${next.combine}${by}(${series})` : series;
    const declared = names.value?.find((one) => one.name === next.name)?.unit;
    const unit = UNITS.find((one) => one === declared && next.combine !== 'count');
    route.go(route.with({ q, unit, build: String(new URLSearchParams(next as Record<string, string>)) }));
  }
</script>

{#snippet pick(key: string, label: string, options: [value: string, text: string][])}
  <label class="field">
    <span class="hint">{label}</span>
    <select
      class="input"
      disabled={key !== 'name' && !name}
      value={choice[key] ?? ''}
      onchange={(event) => change(key, event.currentTarget.value)}
    >
      {#each options as [value, text] (value)}<option {value} disabled={key === 'name' && !value}>{text}</option>{/each}
    </select>
  </label>
{/snippet}

<div class="builder grow">
  {@render pick('name', 'Variable', [
    ['', 'Choose…'],
    ...(names.value ?? []).map(({ name }): [string, string] => [name, caption(name)]),
  ])}
  {@render pick('node', 'At', [
    ['', 'All sites'],
    ...(nodes.value ?? []).map((node): [string, string] => [node, sites.titleOf(node)]),
  ])}
  {@render pick('combine', 'Show', Object.entries(COMBINED))}
  {#if choice.combine}
    {@render pick('by', 'Split by', [
      ['', 'Nothing'],
      ...(labels.value ?? [])
        .filter((label) => !['path', 'node_id'].includes(label))
        .map((label): [string, string] => [label, label === 'node' ? 'Site' : caption(label)]),
    ])}
  {/if}
</div>
{#if route.params.q}<code class="muted clip" title="The query">{route.params.q}</code>{/if}
<Failure problem={names.problem} />

<style>
  .builder {
    display: grid;
    grid-template-columns: repeat(4, minmax(0, 200px));
    gap: 8px;
  }
  code {
    align-self: flex-end;
    max-width: 32%;
    padding-bottom: 6px;
  }
  @media (max-width: 1000px) {
    .builder {
      grid-template-columns: repeat(2, minmax(0, 1fr));
    }
    code {
      display: none;
    }
  }
</style>
