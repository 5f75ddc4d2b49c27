<script lang="ts">
  import { Readings } from '../api/readings.svelte';
  import { isTable } from '../api/tree';
  import type { Context, Reading } from '../api/types';
  import { isDevice, isUnsupported } from '../device/layout';
  import { ageKey, readingKey, stateKey } from '../format/order';
  import { caption, plural } from '../format/words';
  import WriteDialog from '../forms/WriteDialog.svelte';
  import HistoryLink from '../history/HistoryLink.svelte';
  import Trend from '../history/Trend.svelte';
  import { alerts } from '../state/alerts.svelte';
  import { openDialog } from '../state/overlays.svelte';
  import { useSites } from '../state/overview.svelte';
  import { session } from '../state/session.svelte';
  import { toneOf } from '../format/tones';
  import DataTable from '../ui/DataTable.svelte';
  import Icon from '../ui/Icon.svelte';
  import SearchField from '../ui/SearchField.svelte';
  import Mark from '../ui/Mark.svelte';
  import SortedTable from '../ui/SortedTable.svelte';
  import Status from '../ui/Status.svelte';
  import Time from '../ui/Time.svelte';
  import Value from '../ui/Value.svelte';
  import { defineAlert } from '../views/admin/sections';
  import Tile from './Tile.svelte';

  /** `embedded` is for a page that has its own tiles and scrolls by itself. */
  let { context, embedded = false }: { context: Context; embedded?: boolean } = $props();

  const PAGE = 200;
  const sites = useSites();
  const readings = new Readings(() => [context.path]);
  let filter = $state('');
  let limit = $state(PAGE);
  let unfolded = $state(false);

  const found = $derived(
    context.variables.filter((v) => `${v.name} ${caption(v.name)}`.toLowerCase().includes(filter.toLowerCase())),
  );
  const unsupported = $derived(found.filter(isUnsupported));
  const matching = $derived([...found.filter((v) => !isUnsupported(v)), ...(unfolded ? unsupported : [])]);
  /** The first measurements get a tile. A unit tells them from counters and bookkeeping. */
  const headline = $derived(
    context.variables
      .filter((v) => v.type === 'float64' && v.unit && !v.writable && !isUnsupported(v))
      .slice(0, isDevice(context) ? 0 : 4),
  );
  const raised = $derived(alerts.value?.filter((a) => a.active && a.path === context.path) ?? []);
  const current = (variable: Context['variables'][number]) => readings.get(context.path, variable.name) ?? variable;
  const unread = (reading: Reading) => reading.value === null && reading.reason === 'not-yet-read';

  /** Alerts are defined at the owner, where they keep working while the link is down. */
  function alertOn(name: string) {
    const site = sites.of(context.path)?.path ?? '/';
    defineAlert(site, `${site === '/' ? context.path : context.path.slice(site.length)}:${name}`);
  }
</script>

{#if context.variables.length > 30}
  <div class="bar">
    <SearchField label="Filter values" placeholder="Filter {context.variables.length} values" bind:value={filter} />
  </div>
{/if}
<!-- svelte-ignore a11y_no_noninteractive_tabindex (a scrolling region must be reachable by keyboard) -->
<div class={['scroll', { embedded }]} role="region" aria-label="Values" tabindex={embedded ? undefined : 0}>
  {#if headline.length && !filter}
    <div class="tiles">
      {#each headline as variable (variable.name)}
        <Tile
          reading={current(variable)}
          trail={readings.trail(context.path, variable.name)}
          severity={raised.find((a) => a.variable === variable.name)?.severity}
        />
      {/each}
    </div>
  {/if}
  <SortedTable
    rows={matching}
    key={(r) => r.name}
    {limit}
    columns={[
      { title: 'Name', by: (r) => caption(r.name) },
      { title: 'Value', by: (r) => readingKey(current(r)), class: 'right' },
      { title: 'Trend and quality', by: (r) => (unread(current(r)) ? undefined : stateKey(current(r).quality)) },
      { title: 'Age', by: (r) => ageKey(current(r).time), class: 'right wide-only' },
      { title: 'Actions' },
    ]}
  >
    {#snippet children(variable)}
      {const reading = $derived(current(variable))}
      {const doubtful = $derived(reading.quality !== 'good' && !unread(reading))}
      {const alert = $derived(raised.find((a) => a.variable === variable.name))}
      <tr class={{ stale: doubtful }}>
        <th scope="row" title="{variable.name}: {variable.description ?? ''}">
          <HistoryLink path={context.path} name={variable.name} type={variable.type} />
        </th>
        <td class={['right value', { toned: alert }]} data-tone={alert && toneOf(alert.severity)}>
          {#if alert}<Mark tone={toneOf(alert.severity)} label={alert.severity} size={10} />{/if}
          <Value {...reading} name={doubtful ? '' : reading.name} />
        </td>
        <td class="trend">
          {#if isUnsupported(reading)}<Status word="not-supported" tone="off" />
          {:else if doubtful}<Status word={reading.reason ?? reading.quality} tone={toneOf(reading.quality)} />
          {:else if unread(reading)}<span class="muted">No value yet</span>
          {:else if reading.type === 'float64' || reading.unit}<Trend
              address="{context.path}:{variable.name}"
              trail={readings.trail(context.path, variable.name)}
            />{/if}
        </td>
        <td class="right muted wide-only"><Time at={reading.time} bare /></td>
        <td class="right actions">
          {#if variable.writable && session.can(context.path, variable.right ?? 'operate')}
            <button
              class="button compact"
              aria-label="Write {caption(variable.name)}"
              onclick={() => openDialog(WriteDialog, { context, variable: { ...variable, value: reading.value } })}
            >
              Write
            </button>
          {/if}
          {#if session.can(context.path, 'configure')}
            <button
              class="button compact quiet on-hover wide-only"
              aria-label="Define an alert on {caption(variable.name)}"
              title="Define an alert"
              onclick={() => alertOn(variable.name)}
            >
              <Icon name="alerts" size={13} />
            </button>
          {/if}
        </td>
      </tr>
      {#if isTable(reading.value) && reading.value.rows.length}
        <tr class={{ stale: doubtful }}>
          <td class="nested" colspan="5"><DataTable table={reading.value} label={caption(variable.name)} boxed /></td>
        </tr>
      {/if}
    {/snippet}
  </SortedTable>
  {#if matching.length > limit}
    <div class="pad">
      <button class="button" onclick={() => (limit += PAGE)}>
        Show more ({plural(matching.length - limit, 'value')} left)
      </button>
    </div>
  {/if}
  {#if unsupported.length}
    <div class="pad">
      <button class="button compact" aria-expanded={unfolded} onclick={() => (unfolded = !unfolded)}>
        {plural(unsupported.length, 'value')} that the device does not support
      </button>
    </div>
  {/if}
</div>

<style>
  .embedded {
    overflow: visible;
    border-top: 1px solid var(--line);
  }
  .tiles {
    display: grid;
    grid-template-columns: repeat(auto-fit, minmax(max(120px, 20%), 1fr));
    gap: 8px;
    padding: 16px;
    border-bottom: 1px solid var(--line);
  }
  .scroll > :global(.table) {
    table-layout: fixed;
  }
  .scroll th {
    overflow: hidden;
    color: var(--text-2);
    font-weight: 400;
    text-overflow: ellipsis;
  }
  .scroll > :global(table > thead th:nth-child(3)) {
    width: 27%;
    padding-left: 20px;
  }
  .scroll > :global(table > thead th:nth-child(4)) {
    width: 68px;
  }
  .scroll > :global(table > thead th:nth-child(5)) {
    width: 96px;
  }
  .value {
    font-weight: 500;
  }
  .scroll .trend {
    padding-left: 20px;
  }
  .scroll .actions {
    padding: 0 8px 0 0;
    text-overflow: clip;
  }
  .actions > * {
    vertical-align: middle;
  }
  tr:not(:hover) .on-hover:not(:focus) {
    opacity: 0;
  }
  .scroll .nested {
    padding-block: 8px;
  }
  @media (max-width: 760px) {
    .scroll > :global(table > thead th:nth-child(3)) {
      font-size: 0;
    }
    .scroll > :global(table > thead th:nth-child(5)) {
      width: 60px;
    }
  }
</style>
