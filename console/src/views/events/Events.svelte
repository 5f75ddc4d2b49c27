<script lang="ts">
  import { Resource } from '../../api/resource.svelte';
  import { base } from '../../format/paths';
  import { duration, monthAndDay, parseDuration, timeOfDay } from '../../format/time';
  import { severityRank, toneOf } from '../../format/tones';
  import { compact } from '../../format/values';
  import { capital, plural } from '../../format/words';
  import { alerts } from '../../state/alerts.svelte';
  import { clock } from '../../state/clock.svelte';
  import { labelOf } from '../../state/labels.svelte';
  import { openDialog } from '../../state/overlays.svelte';
  import { useSites } from '../../state/overview.svelte';
  import { route } from '../../state/route.svelte';
  import { session } from '../../state/session.svelte';
  import Empty from '../../ui/Empty.svelte';
  import Icon from '../../ui/Icon.svelte';
  import Loaded from '../../ui/Loaded.svelte';
  import Mark from '../../ui/Mark.svelte';
  import Panel from '../../ui/Panel.svelte';
  import AlertOnDialog from './AlertOnDialog.svelte';
  import { count, histogram, iso, type Range } from './counts';
  import EventDetail from './EventDetail.svelte';
  import EventList from './EventList.svelte';
  import ExportDialog from './ExportDialog.svelte';
  import { eventKey, Feed } from './feed.svelte';
  import Histogram from './Histogram.svelte';
  import Missing from './Missing.svelte';
  import { parse, withFilter } from './query';
  import QueryBox from './QueryBox.svelte';

  const RANGES = {
    '5m': 'Last 5 minutes',
    '15m': 'Last 15 minutes',
    '1h': 'Last hour',
    '6h': 'Last 6 hours',
    '24h': 'Last 24 hours',
    '7d': 'Last 7 days',
    '30d': 'Last 30 days',
  };
  const FACETS = { source: 'Source', name: 'Name', path: 'Context' };

  const sites = useSites();
  const query = $derived(route.params.q ?? '');
  const last = $derived(route.params.last ?? '1h');
  const from = $derived(Date.parse(route.params.from ?? '') || 0);
  const until = $derived(Date.parse(route.params.until ?? '') || 0);
  const fixed = $derived(from > 0 && until > from);
  const paused = $derived(Boolean(route.params.paused));
  const filter = $derived(parse(query));
  const isLive = $derived(!fixed && !paused && !filter.saved);

  const range = (): Range =>
    fixed ? { from, until } : { from: clock.read() - parseDuration(last), until: clock.read() + 1000 };
  const search = () => ({ ...filter, from: iso(range().from), until: fixed ? iso(until) : undefined });

  const feed = new Feed(search, () => isLive);
  const chart = new Resource((signal) => histogram(filter, range(), 130, signal));
  const facets = new Resource((signal) =>
    Promise.all(Object.keys(FACETS).map((by) => count({ ...search(), by, limit: 8 }, signal))),
  );
  $effect(() => {
    if (!isLive) return;
    const timer = setInterval(
      () => document.hidden || [chart, facets].forEach((r) => r.refresh()),
      Math.max(5000, parseDuration(last) / 720),
    );
    return () => clearInterval(timer);
  });

  const severities = $derived(
    [...Map.groupBy(chart.value?.counts.counts ?? [], (c) => c.value ?? '')]
      .map(([value, parts]) => ({ value, count: parts.reduce((sum, c) => sum + c.count, 0) }))
      .sort((a, b) => severityRank(a.value) - severityRank(b.value)),
  );
  const valuesOf = (key: string) =>
    facets.value?.[Object.keys(FACETS).indexOf(key)]?.counts
      .filter((c) => c.value && c.value !== '-' && !alerts.byId.has(c.value))
      .map(({ value = '', count }) => ({ value, count })) ?? [];
  const selected = $derived(
    route.params.event ? feed.value?.find((e) => eventKey(e) === route.params.event) : undefined,
  );
  const zoom = (to: Range) => route.go(route.with({ from: iso(to.from), until: iso(to.until), event: undefined }));
</script>

{#snippet facet(key: string, title: string, values: { value: string; count: number }[])}
  {#if values.length}
    <section>
      <h2>{title}</h2>
      {#each values as { value, count } (value)}
        {const on = $derived(filter[key as keyof typeof filter] === value)}
        <a
          class={['row', { on }]}
          title={value}
          href={route.with({ q: withFilter(query, key, on ? undefined : value), event: undefined })}
        >
          {#if key === 'severity'}<Mark tone={value === 'info' ? 'normal' : toneOf(value)} size={10} />{/if}
          <span class="grow clip">
            {#if key === 'path'}{labelOf(value) || base(value)}
              <span class="muted">at <bdi>{sites.title(sites.of(value))}</bdi></span>{:else}{key === 'severity'
                ? capital(value)
                : value}{/if}
          </span>
          <span class="number muted small">{compact(count)}</span>
        </a>
      {/each}
    </section>
  {/if}
{/snippet}

<div class={['view', { beside: selected }]}>
  <div class="bar">
    <h1 class="unseen">Events</h1>
    <QueryBox
      {query}
      values={(key) => valuesOf(key).map((v) => v.value)}
      onsearch={(q) => route.go(route.with({ q, event: undefined }))}
    />
    <select
      class="input fit"
      aria-label="Time range"
      value={fixed ? '' : last}
      onchange={(e) => route.go(route.with({ last: e.currentTarget.value, from: undefined, until: undefined }))}
    >
      {#if fixed}<option value="">{monthAndDay(from)}, {timeOfDay(from)} + {duration(until - from)}</option>{/if}
      {#each Object.entries(RANGES) as [value, label] (value)}<option {value}>{label}</option>{/each}
    </select>
    {#if fixed}
      <button
        class="button icon"
        aria-label="Zoom out"
        title="Zoom out"
        onclick={() =>
          zoom({ from: from - (until - from), until: Math.min(until + (until - from), Math.max(until, clock.read())) })}
      >
        <Icon name="zoomOut" />
      </button>
    {/if}
    <button
      class="button"
      aria-pressed={isLive}
      onclick={() => route.replace(route.with({ paused: isLive ? '1' : '', from: undefined, until: undefined }))}
    >
      <Icon name={isLive ? 'pause' : 'play'} size={13} />Live
    </button>
    {#if session.canAnywhere('configure') && query.trim() && !filter.saved && !feed.problem}
      <button class="button" onclick={() => openDialog(AlertOnDialog, { filter })}>
        <Icon name="alerts" />Alert on this
      </button>
    {/if}
    <button class="button" onclick={() => openDialog(ExportDialog, { search: search() })}>
      <Icon name="download" />Export
    </button>
  </div>
  <div class="columns-of-view">
    <nav class="facets wide-only" aria-label="Narrow the search">
      {@render facet('severity', 'Severity', severities)}
      {#each Object.entries(FACETS) as [key, title] (key)}{@render facet(key, title, valuesOf(key))}{/each}
    </nav>
    <div class="view">
      <div class="chart">
        {#if chart.value}
          <p class="row small muted">
            <strong class="grow total">
              {chart.value.counts.approximate ? 'About ' : ''}{plural(chart.value.counts.total, 'event')}
            </strong>{duration(chart.value.step)} a bar · drag to zoom
          </p>
          <Histogram data={chart.value} onzoom={zoom} />
        {/if}
      </div>
      <Missing of={chart.value?.counts ?? feed.page} />
      <Loaded from={feed}>
        {#snippet children(events)}
          {#if events.length}
            <EventList
              {events}
              selected={route.params.event}
              onopen={(event) =>
                route.replace(route.with({ event: eventKey(event), context: undefined, alert: undefined }))}
              onend={() => feed.more()}
            />
            {#if feed.trimmed}<p class="hint trimmed">
                The live list keeps the newest events only. Pause it, or drag over the chart, to see older ones.
              </p>{/if}
          {:else}
            <Empty
              icon="events"
              title="No events match"
              text="Choose a longer time range or remove a filter. To collect logs, add a syslog, logfile or snmptrap device."
            />
          {/if}
        {/snippet}
      </Loaded>
    </div>
  </div>
</div>
{#if selected}<Panel label="Event"><EventDetail event={selected} /></Panel>{/if}

<style>
  h1 {
    margin-right: 8px;
  }
  /* The panel would cover the messages, so the facets make room for it. */
  @media (min-width: 1300px) {
    .beside {
      margin-right: 560px;
    }
    .beside .facets {
      display: none;
    }
  }
  .columns-of-view {
    display: flex;
    flex: 1;
    min-height: 0;
  }
  .facets {
    flex: none;
    width: 224px;
    overflow: auto;
    padding: 4px 8px 16px;
    border-right: 1px solid var(--line);
  }
  h2 {
    padding: 12px 8px 4px;
    font-size: 12px;
    color: var(--text-3);
    font-weight: 500;
  }
  a {
    height: 26px;
    padding: 0 8px;
    border-radius: 4px;
  }
  a:hover {
    background: var(--hover);
  }
  a.on {
    background: var(--accent-soft);
    color: var(--accent);
  }
  .chart {
    display: flex;
    flex: none;
    flex-direction: column;
    gap: 4px;
    height: 164px;
    padding: 12px 16px 8px;
    border-bottom: 1px solid var(--line);
  }
  .total {
    color: var(--text);
    font-size: 13px;
  }
  .trimmed {
    padding: 6px 16px;
    border-top: 1px solid var(--line);
  }
</style>
