<!-- Charts of chosen variables, or of a query. The URL holds everything. -->
<script lang="ts">
  import { HOUR, parseDuration } from '../../format/time';
  import { durationText, paramsOf, periodOf, type Period } from '../../history/period';
  import PeriodPicker from '../../history/PeriodPicker.svelte';
  import Plot from '../../history/Plot.svelte';
  import QueryInput from '../../history/QueryInput.svelte';
  import ShiftPicker from '../../history/ShiftPicker.svelte';
  import VariableList from '../../history/VariableList.svelte';
  import { openDialog } from '../../state/overlays.svelte';
  import { route, type Params } from '../../state/route.svelte';
  import { session } from '../../state/session.svelte';
  import Empty from '../../ui/Empty.svelte';
  import Icon from '../../ui/Icon.svelte';
  import Menu, { type MenuItem } from '../../ui/Menu.svelte';
  import Tabs from '../../ui/Tabs.svelte';
  import AddDialog from '../dashboards/AddDialog.svelte';
  import { MAX_CHARTED } from '../dashboards/model';
  import Builder from './Builder.svelte';
  import Starters from './Starters.svelte';

  const TABS = [
    { id: 'variables', label: 'Variables' },
    { id: 'builder', label: 'Across devices' },
    { id: 'promql', label: 'PromQL' },
  ];

  const mode = $derived(TABS.find((t) => t.id === route.params.mode)?.id ?? (route.params.q ? 'promql' : 'variables'));
  const variables = $derived(mode === 'variables' ? (route.params.v?.split(' ') ?? []) : []);
  const query = $derived(mode === 'variables' ? '' : (route.params.q ?? ''));
  const period = $derived(periodOf(route.params, 6 * HOUR));
  const shift = $derived(Math.max(0, parseDuration(route.params.shift ?? '')));
  const unit = $derived(query ? route.params.unit : undefined);
  const shown = $derived(Boolean(variables.length || query));
  let text = $derived(query);
  let plot = $state<Plot>();

  const go = (params: Params) => route.go(route.with(params));
  const show = (chosen: Period) => go(paramsOf(chosen));
  const run = () => go({ q: text.trim(), mode, build: undefined, unit: text.trim() === query ? unit : undefined });

  const items = $derived.by(() => {
    const compare = shift ? durationText(shift) : undefined;
    const widget = { type: 'chart' as const, ...(query ? { query, unit } : { variables }), compare };
    const list: MenuItem[] = [{ label: 'Download CSV', icon: 'download', run: () => plot?.saveCsv() }];
    if (session.canAnywhere('configure'))
      list.unshift({ label: 'Add to a dashboard…', icon: 'dashboards', run: () => openDialog(AddDialog, { widget }) });
    return list;
  });
</script>

<div class="view">
  <header class="bar">
    <h1 class="grow">Explore</h1>
    {#if shown}
      <ShiftPicker bind:shift={() => shift, (by) => go({ shift: by ? durationText(by) : undefined })} />
    {/if}
    <div class="period"><PeriodPicker {period} onchange={show} /></div>
    {#if shown}<Menu label="Chart actions" {items} />{/if}
  </header>
  <Tabs label="What to chart" tabs={TABS} current={mode} link={(id) => route.with({ mode: id })} />
  <div class="bar source">
    {#if mode === 'variables'}
      <VariableList chosen={variables} limit={MAX_CHARTED} onchoose={(chosen) => go({ v: chosen.join(' ') })} />
    {:else if mode === 'builder'}
      <Builder />
    {:else}
      <QueryInput bind:text onrun={run} />
      <button class="button primary" onclick={run}><Icon name="play" size={13} />Run</button>
    {/if}
  </div>
  {#if shown}
    <div class="result">
      <Plot bind:this={plot} {variables} {query} {unit} {period} {shift} table forecast onzoom={show} />
    </div>
  {:else if mode === 'variables'}
    <Empty
      icon="explore"
      title="Compare any variables over time"
      text="Choose “Add variables” and pick them from any site. Their history is read from the nodes that own them."
    >
      <Starters />
    </Empty>
  {:else if mode === 'builder'}
    <Empty
      icon="explore"
      title="One variable, across all devices that have it"
      text="Choose a variable to see every device's curve, or their total, average, highest or lowest."
    />
  {:else}
    <Empty
      icon="explore"
      title="Ask anything in PromQL"
      text="A variable's name selects it at every device. The labels are node, path and kind. Completions appear as you type."
    />
  {/if}
</div>

<style>
  header {
    border-bottom: 0;
  }
  .source {
    padding-block: 12px;
  }
  .result {
    display: flex;
    flex: 1;
    min-height: 380px;
    padding-top: 8px;
  }
  .view {
    overflow: auto;
  }
  @media (max-width: 760px) {
    .period {
      order: 1;
      width: 100%;
    }
  }
</style>
