<!-- The closed alerts of a period, or its shift summary. -->
<script lang="ts">
  import { untrack } from 'svelte';
  import { Resource } from '../../api/resource.svelte';
  import { csv, download } from '../../format/download';
  import { DAY, exact, HOUR, MINUTE } from '../../format/time';
  import { plural } from '../../format/words';
  import { paramsOf, periodOf, type Period } from '../../history/period';
  import PeriodPicker from '../../history/PeriodPicker.svelte';
  import { useSites } from '../../state/overview.svelte';
  import { route } from '../../state/route.svelte';
  import Icon from '../../ui/Icon.svelte';
  import Loaded from '../../ui/Loaded.svelte';
  import Coverage from './Coverage.svelte';
  import { matcher } from './names';
  import Occurrences from './Occurrences.svelte';
  import { gapsOf, loadSummary, type Summarized } from './past';
  import Summary from './Summary.svelte';

  const sites = useSites();
  const { show = 'closed', site = '/', q = '', severity = '' } = $derived(route.params);
  const closed = $derived(show === 'closed');
  const period = $derived(periodOf(route.params, closed ? DAY : 8 * HOUR));
  /** Compared as text, so that opening an alert's panel loads nothing. */
  const asked = $derived(JSON.stringify([closed, period, site]));
  const stats = new Resource((signal) => {
    void asked;
    return untrack(() => loadSummary(closed ? 'closed' : 'all', period, site, signal));
  }, MINUTE / 2);
  const rows = $derived.by(() => {
    const matches = closed ? matcher(q, severity, sites) : () => true;
    return stats.value?.summary.alerts.filter(({ alert }) => matches(alert)) ?? [];
  });
  const choose = (to: Period) => route.replace(route.with(paramsOf(to)));

  /** The file also lists what the period lacks. Otherwise it would look complete. */
  function save(from: Summarized) {
    const head = ['id', 'severity', 'message', 'site', 'path', 'raised', 'cleared', 'closed', 'state', 'in the period'];
    const lines = rows.map(({ alert: a, closed_at = '', state, transitions }) => [
      ...[a.id, a.severity, a.message, sites.titleOf(a.node), a.path, a.since, a.cleared_at ?? ''],
      ...[closed_at, state, transitions.join(' ')],
    ]);
    const gaps = gapsOf(from, sites).map((gap) => ['incomplete', '', gap]);
    download(closed ? 'closed-alerts.csv' : 'shift-summary.csv', csv([head, ...gaps, ...lines]));
  }
</script>

<div class="bar">
  <PeriodPicker {period} onchange={choose} />
  {#if !closed}
    <div class="segments" role="group" aria-label="Length of the shift">
      {#each [8, 12] as hours (hours)}
        <button aria-pressed={period === hours * HOUR} onclick={() => choose(hours * HOUR)}>{hours}-hour shift</button>
      {/each}
    </div>
  {/if}
  <span class="grow"></span>
  <button class="button" disabled={!stats.value} onclick={() => stats.value && save(stats.value)}>
    <Icon name="download" />Export
  </button>
</div>
<Loaded from={stats}>
  {#snippet children(s)}
    <div class="scroll stack pad">
      <p class="muted">
        {closed ? `${plural(rows.length, 'alert')} closed from` : 'From'}
        {exact(Date.parse(s.from))} to {exact(Date.parse(s.until))}
      </p>
      <Coverage stats={s} />
      {#if closed}<Occurrences {rows} label="Closed alerts" />{:else}<Summary summary={s.summary} />{/if}
    </div>
  {/snippet}
</Loaded>

<style>
  .scroll > :global(*) {
    flex: none;
  }
</style>
