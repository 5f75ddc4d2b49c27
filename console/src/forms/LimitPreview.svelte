<!-- A variable's last week with a limit that is not saved yet, and the alerts that it would have raised. -->
<script lang="ts">
  import { untrack } from 'svelte';
  import { Resource } from '../api/resource.svelte';
  import { age, DAY, duration, exact } from '../format/time';
  import { capital, caption, plural } from '../format/words';
  import Chart from '../history/Chart.svelte';
  import { gridOf, rangeOf, type Range } from '../history/period';
  import { loadVariable, splitAddress } from '../history/series';
  import { clock } from '../state/clock.svelte';
  import Loaded from '../ui/Loaded.svelte';
  import { replay, type Limit } from './limit';

  let { site, address, limit }: { site: string; address: string; limit: Limit } = $props();

  const WEEK = 7 * DAY;
  const week = rangeOf(WEEK, clock.read());
  let zoom = $state.raw<Range>();
  const variable = $derived(address);

  /** The share of the week with good values. A short history is loaded again, to fill the chart. */
  const recorded = new Resource(async (signal) => {
    const load = async (range: Range) => {
      const grid = gridOf(range, 400);
      const { series, warnings } = await loadVariable(variable, grid, 0, signal);
      const { weights = [], values = [] } = series[0] ?? {};
      const lengths = grid.times.map((time) => Math.min(time + grid.step, range.until) - Math.max(time, range.from));
      const good = lengths.reduce((sum, length, i) => sum + length * (weights[i] ?? 0), 0);
      return { range, good, warnings, first: grid.times[values.findIndex((value) => value !== null)] };
    };
    let past = await load(week);
    for (let i = 0; i < 2 && past.first && past.first > (past.range.from + week.until) / 2; i++)
      past = await load({ from: past.first, until: week.until });
    return past;
  });
  const range = $derived(JSON.stringify(zoom ?? recorded.value?.range ?? null));
  const chart = new Resource(async (signal) => {
    const shown = JSON.parse(range) as Range | null;
    if (!shown) return undefined;
    const grid = gridOf(shown, 400);
    const [{ series }, { draw }] = await Promise.all([
      loadVariable(variable, grid, 0, signal),
      import('../history/draw'),
    ]);
    return { draw, grid, lines: series.map((one) => ({ ...one, style: 0, name: caption(splitAddress(variable)[1]) })) };
  });

  const typed = $derived(JSON.stringify(limit));
  /** The limit once the user has stopped typing. */
  let settled = $state(untrack(() => typed));
  $effect(() => {
    const text = typed;
    const timer = setTimeout(() => (settled = text), 400);
    return () => clearTimeout(timer);
  });
  const replayed = new Resource(async (signal) => {
    const tried = JSON.parse(settled) as Limit;
    return `${tried.warning}${tried.critical}`.trim() ? replay(site, variable, tried, week, signal) : null;
  });
  const result = $derived(typed === settled && !replayed.problem ? replayed.value : undefined);

  const number = (text: string) => (text.trim() && Number.isFinite(Number(text)) ? Number(text) : undefined);
  const picture = $derived(
    chart.value && {
      ...chart.value,
      marks: result ? [...new Set([...result.alerts, ...result.critical])] : [],
      limits: { warning: number(limit.warning), critical: number(limit.critical) },
    },
  );

  const verdict = $derived.by(() => {
    if (!result) return '';
    const { alerts, critical } = result;
    const last = alerts.at(-1);
    if (!last) return 'Would have raised no alert in the recorded part of the last 7 days.';
    const worse = alerts.filter((a) => critical.some((c) => c.from >= a.from && c.from <= (a.until ?? Infinity)));
    const total = alerts.reduce((sum, a) => sum + Math.max(0, (a.until ?? week.until) - a.from), 0);
    const latest = last.active ? 'One would be active now.' : `The last began on ${exact(last.from)}.`;
    return `Would have raised ${plural(alerts.length, 'alert')} in the last 7 days (${worse.length} critical), active for ${duration(total)}. ${latest}`;
  });
</script>

<section class="stack tight" aria-label="Last week">
  <Loaded from={recorded}>
    {#snippet children({ good, warnings, first })}
      {#if first !== undefined}
        <div class="chart">
          <Loaded from={chart}>
            {#snippet children({ draw })}
              {#if picture}<Chart {picture} {draw} label="Chart with the limit" onzoom={(to) => (zoom = to)} />{/if}
            {/snippet}
          </Loaded>
        </div>
      {/if}
      <div class="row">
        <p class="grow" role="status">
          {#if replayed.problem && typed === settled}
            Not tested: {replayed.problem.message}. {replayed.problem.field === 'warning_at'
              ? ''
              : capital(replayed.problem.remedy ?? '')}
          {:else if result === null}<span class="muted">Enter a limit to see what it would have raised.</span>
          {:else if !result}<span class="muted">Testing…</span>
          {:else if first === undefined && result.alerts.length === 0}
            Not tested: no good values were recorded in the last 7 days.
          {:else}{verdict}{/if}
        </p>
        {#if zoom}<button type="button" class="button compact" onclick={() => (zoom = undefined)}>Zoom out</button>{/if}
      </div>
      {#if first !== undefined && good < 0.999 * WEEK}
        <p class="hint">
          {#if good < WEEK / 2}History has good values for only about {age(good)} of these 7 days.
          {:else}History has no good values for about {age(WEEK - good)} of these 7 days.{/if}
          The gaps are not tested.
        </p>
      {/if}
      {#each new Set([...warnings, ...(result?.notes ?? [])]) as note (note)}<p class="hint">{capital(note)}</p>{/each}
    {/snippet}
  </Loaded>
</section>

<style>
  .chart {
    display: flex;
    flex-direction: column;
    height: 180px;
  }
</style>
