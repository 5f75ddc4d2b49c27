<!-- The history of variables or of a query: it loads, refreshes, and says what is missing. -->
<script lang="ts">
  import { untrack } from 'svelte';
  import { SvelteSet } from 'svelte/reactivity';
  import { Resource } from '../api/resource.svelte';
  import { csv, download } from '../format/download';
  import { DAY, duration, MINUTE, SECOND } from '../format/time';
  import { alerts } from '../state/alerts.svelte';
  import { clock } from '../state/clock.svelte';
  import { fullLabelOf } from '../state/labels.svelte';
  import { useSites } from '../state/overview.svelte';
  import Empty from '../ui/Empty.svelte';
  import Loaded from '../ui/Loaded.svelte';
  import Chart from './Chart.svelte';
  import type { Limits, Line } from './draw';
  import { dateText, daysText, loadForecasts, USED } from './forecast';
  import Legend from './Legend.svelte';
  import { loadMarks, withOpen } from './marks';
  import { namesOf } from './names';
  import { gridOf, iso, rangeOf, refreshOf, type Period, type Range } from './period';
  import { loadQuery, loadVariables, merged, type Series } from './series';
  import { shownLimits, shownSeries } from './traffic';
  import Warnings from './Warnings.svelte';

  interface Props {
    variables?: string[];
    query?: string;
    /** The unit of the query's result. */
    unit?: string;
    period: Period;
    /** Also draws each series as it was this many milliseconds earlier. */
    shift?: number;
    limits?: Limits;
    /** Whether the legend is a table of statistics. */
    table?: boolean;
    /** Says when disks will be full, and in a chart of a day or more draws the way there. */
    forecast?: boolean;
    /** A warning that the caller shows itself. */
    said?: string;
    onzoom: (range: Range) => void;
  }
  let {
    variables = [],
    query = '',
    unit = '',
    period,
    shift = 0,
    limits = {},
    table = false,
    forecast = false,
    said,
    onzoom,
  }: Props = $props();

  const MAX_SERIES = 48;
  const sites = useSites();
  const hidden = new SvelteSet<string>();
  /** Compared as text, so that new but equal props load nothing. */
  const asked = $derived(JSON.stringify([variables, query, unit, period, shift]));

  const past = new Resource(async (signal) => {
    void asked;
    const grid = untrack(() => gridOf(rangeOf(period, clock.read()), 400, Boolean(query)));
    const parts = untrack(() =>
      (shift ? [0, shift] : [0]).map((by) =>
        query ? loadQuery(query, unit, grid, by, signal) : loadVariables(variables, grid, by, signal),
      ),
    );
    const disks = untrack(() => loadForecasts(forecast && typeof period === 'number' ? variables : [], signal));
    const [{ draw }, forecasts, ...loaded] = await Promise.all([import('./draw'), disks, ...parts]);
    return { draw, grid, forecasts, ...merged(loaded) };
  });
  const every = $derived(typeof period === 'number' ? refreshOf(period) : 5 * MINUTE);
  const failing = $derived(
    Boolean(past.problem && past.problem.kind !== 'invalid') || Boolean(past.value?.warnings[0]),
  );
  const hasValue = (one: { values: (number | null)[] }) => one.values.some((value) => value !== null);
  /** The first value of a new device may arrive just after the chart was loaded. */
  const awaitingValues = $derived(typeof period === 'number' && !past.value?.series.some(hasValue));
  const pause = $derived(failing || awaitingValues ? Math.min(every, 15 * SECOND) : every);
  $effect(() => {
    const timer = setInterval(() => document.hidden || past.refresh(), pause);
    return () => clearInterval(timer);
  });

  const sitesKnown = $derived(sites.value !== undefined);
  // Marks are an addition: without the right to read events, the chart has only the open alerts.
  const recorded = new Resource((signal) => {
    void [asked, sitesKnown];
    const rootOf = (path: string) => sites.of(path)?.path ?? '/';
    return untrack(async () =>
      variables.length ? loadMarks(variables, rangeOf(period, clock.read()), rootOf, signal) : [],
    );
  }, MINUTE);
  const markText = $derived(JSON.stringify(withOpen(recorded.value ?? [], alerts.value ?? [], variables)));
  const marks = $derived(JSON.parse(markText) as ReturnType<typeof withOpen>);

  const series = $derived(past.value?.series.slice(0, MAX_SERIES) ?? []);
  /** Sites and labels are reloaded all the time; the canvas is redrawn only if a name has changed. */
  const nameText = $derived(
    JSON.stringify(
      namesOf(
        series.map((one) => one.labels),
        sites,
      ),
    ),
  );
  const daysOf = ({ labels, shift }: Series) =>
    labels.__name__ === USED && !shift ? past.value?.forecasts.get(labels.path ?? '') : undefined;
  function fullAt(one: Series): number | undefined {
    const days = daysOf(one);
    const { from = 0, until = 0 } = past.value?.grid ?? {};
    return days === undefined || until - from < DAY ? undefined : until + days * DAY;
  }
  const lines = $derived.by((): Line[] => {
    const names = JSON.parse(nameText) as string[];
    const keys = series.map((one) => JSON.stringify(one.labels));
    return series.map((one, i) => ({
      ...(query ? one : shownSeries(one)),
      fullAt: fullAt(one),
      style: keys.indexOf(keys[i] ?? ''),
      name: `${names[i]}${one.shift ? `, ${duration(one.shift)} earlier` : ''}`,
    }));
  });
  const limitText = $derived(JSON.stringify([limits.min, limits.max, limits.warning, limits.critical]));
  const picture = $derived.by(() => {
    void limitText;
    const visible = lines.filter((line) => !hidden.has(line.name));
    const first = query ? undefined : series[lines.findIndex((line) => line === visible[0])];
    return (
      past.value && { grid: past.value.grid, lines: visible, marks, limits: untrack(() => shownLimits(limits, first)) }
    );
  });

  /** Hands the user what is drawn, one row per step. */
  export function saveCsv() {
    const all = past.value?.series ?? [];
    const names = namesOf(
      all.map((one) => one.labels),
      sites,
    );
    const heads = all.map((s, i) => [names[i], s.shift && `${duration(s.shift)} earlier`, s.unit].filter(Boolean));
    // Numbers bypass csv(), which would take a minus sign for the start of a formula.
    const rows = past.value?.grid.times.map((time, i) => [iso(time), ...all.map((s) => s.values[i] ?? '')].join(','));
    download('history.csv', `${csv([['time', ...heads.map((head) => head.join(', '))]])}${rows?.join('\r\n')}\r\n`);
  }
</script>

<div class="plot">
  <Loaded from={past}>
    {#snippet children({ draw, grid, warnings, series: all })}
      {#if lines.some(hasValue)}
        <Warnings {warnings} {said} />
        {#if picture}
          <Chart {picture} {draw} {onzoom} label="Chart of {lines.map((line) => line.name).join(', ')}" />
        {/if}
        {#each lines as line, i (i)}
          {const days = $derived(daysOf(line))}
          {#if days !== undefined}
            <p class="soft forecast">
              <bdi>{fullLabelOf(line.labels.path ?? '')}</bdi> will be full in {daysText(days)}, around {dateText(
                days,
                grid.until,
              )}, if it goes on filling as it has.
            </p>
          {/if}
        {/each}
        <Legend {lines} {hidden} {table} />
        {#if table || all.length > lines.length}
          <p class="hint foot">
            {#if all.length > lines.length}Only the first {lines.length} of {all.length} series are drawn.{/if}
            {#if table}
              {const corrected = $derived(all.reduce((sum, one) => sum + (one.corrected ?? 0), 0))}
              {query ? 'Evaluated every' : 'Means over'}
              {duration(grid.step)}. Hatched times have no good value.
              {#if corrected}{corrected} {corrected === 1 ? 'reading was' : 'readings were'} corrected.{/if}
              <span class="wide-only">Drag to zoom.</span>
            {/if}
          </p>
        {/if}
      {:else if warnings.length}
        <Empty
          icon="offline"
          title={sites.labelled(warnings[0] ?? '')}
          text={sites.labelled(warnings.slice(1).join('. '))}
        />
      {:else}
        <Empty
          icon="explore"
          title={query ? 'The query found nothing in this range' : 'No good values in this range'}
          text={query ? 'Check its names and labels, or choose a longer range.' : 'Choose a longer one.'}
        />
      {/if}
    {/snippet}
  </Loaded>
</div>

<style>
  .plot {
    display: flex;
    flex: 1;
    flex-direction: column;
    min-width: 0;
    min-height: 0;
  }
  .forecast {
    flex: none;
    padding: 2px 16px;
  }
  .foot {
    flex: none;
    padding: 8px 16px;
    border-top: 1px solid var(--line);
  }
</style>
