<!-- The alerts of a period, open or closed. -->
<script lang="ts">
  import { fromHome } from '../../format/home';
  import { timeKey } from '../../format/order';
  import { age, exact, hourAndMinute, monthAndDay } from '../../format/time';
  import { severityRank } from '../../format/tones';
  import { clock } from '../../state/clock.svelte';
  import { useSites } from '../../state/overview.svelte';
  import { route } from '../../state/route.svelte';
  import SortedTable from '../../ui/SortedTable.svelte';
  import Status from '../../ui/Status.svelte';
  import { person, stateOf } from './actions';
  import Handling from './Handling.svelte';
  import { subjectOf } from './names';
  import type { Occurrence } from './past';

  let { rows, label }: { rows: Occurrence[]; label: string } = $props();

  const STEP = 100;
  const sites = useSites();
  let limit = $state(STEP);
  const stateIn = (o: Occurrence) => (o.state === 'unknown' ? 'State unknown' : stateOf(o.alert, o.state === 'closed'));

  /** For how many milliseconds it was or has been active, if that is known. */
  function lengthOf(one: Occurrence) {
    const end = one.alert.cleared_at ?? one.closed_at;
    const until = end ? Date.parse(end) : stateIn(one) === 'Active' ? clock.now : undefined;
    return until === undefined ? undefined : Math.max(0, until - Date.parse(one.alert.since));
  }
</script>

{#snippet when(at?: string)}
  <td class="number soft short">
    {#if at}
      {const time = $derived(Date.parse(at))}
      <time datetime={at} title={exact(time)}>{monthAndDay(time)} {hourAndMinute(time)}</time>
    {:else}–{/if}
  </td>
{/snippet}

<div class="boxed">
  <SortedTable
    {rows}
    {label}
    {limit}
    key={(o) => o.alert.id}
    empty="No alerts were found"
    columns={[
      { title: 'Severity', by: (o) => (o.alert.severity ? severityRank(o.alert.severity) : undefined) },
      { title: 'Alert', by: (o) => o.alert.message },
      { title: 'Where', by: (o) => `${sites.siteOf(o.alert)} ${subjectOf(o.alert)}` },
      { title: 'Raised', by: (o) => timeKey(o.alert.since) },
      { title: 'Active for', by: lengthOf, class: 'right' },
      { title: 'Closed', by: (o) => timeKey(o.closed_at) },
      { title: 'State', by: stateIn },
      { title: 'Handled by', by: (o) => person(o.alert.acknowledged_by || o.alert.assigned_to) },
    ]}
  >
    {#snippet children(one)}
      {const { alert } = $derived(one)}
      {const length = $derived(lengthOf(one))}
      <tr>
        <td>
          <Status word={alert.severity || 'unknown'} tone={one.state === 'open' && alert.active ? undefined : 'off'} />
        </td>
        <td class="long"><a class="link" href={route.panel({ alert: alert.id })}><bdi>{alert.message}</bdi></a></td>
        <td class="long soft" title={fromHome(alert.path)}>
          <bdi>{sites.siteOf(alert)}</bdi> · <bdi>{subjectOf(alert)}</bdi>
        </td>
        {@render when(alert.since)}
        <td class="right number soft short">{length === undefined ? '–' : age(length)}</td>
        {@render when(one.closed_at)}
        <td class="short" title={alert.unknown_reason ?? alert.end_reason}>{stateIn(one)}</td>
        <td><Handling {alert} /></td>
      </tr>
    {/snippet}
  </SortedTable>
</div>
{#if rows.length > limit}
  <p class="row">
    <span class="muted">{limit.toLocaleString('en')} of {rows.length.toLocaleString('en')} are shown.</span>
    <button class="button" onclick={() => (limit += 4 * STEP)}>Show more</button>
  </p>
{/if}

<style>
  .boxed {
    position: relative;
    max-height: none;
  }
  .short {
    white-space: nowrap;
  }
  td.long {
    min-width: 200px;
    overflow-wrap: anywhere;
    white-space: normal;
  }
</style>
