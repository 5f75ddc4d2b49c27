<script lang="ts">
  import { isInMaintenance, isParked, isShelved } from '../../api/alerts';
  import { live } from '../../api/live.svelte';
  import { Resource } from '../../api/resource.svelte';
  import { HOUR, MINUTE } from '../../format/time';
  import { plural } from '../../format/words';
  import { alerts } from '../../state/alerts.svelte';
  import { clock } from '../../state/clock.svelte';
  import { useIncidents } from '../../state/incidents.svelte';
  import { useSites } from '../../state/overview.svelte';
  import { route } from '../../state/route.svelte';
  import Icon from '../../ui/Icon.svelte';
  import Loaded from '../../ui/Loaded.svelte';
  import AlertList from '../alerts/AlertList.svelte';
  import GroupPicker from '../alerts/GroupPicker.svelte';
  import { groupingOf } from '../alerts/groups';
  import { histogram, iso } from '../events/counts';
  import Histogram from '../events/Histogram.svelte';
  import RecentEvents from '../events/RecentEvents.svelte';
  import Tiers from '../network/Tiers.svelte';
  import Calm from './Calm.svelte';
  import Figures from './Figures.svelte';
  import IncidentsCard from './IncidentsCard.svelte';
  import SiteMap from './SiteMap.svelte';
  import LeftOut from '../alerts/LeftOut.svelte';

  const sites = useSites();
  const incidents = useIncidents();
  /** No card means no incidents, so it also appears when they cannot be read. */
  const withIncidents = $derived(incidents.all.length > 0 || (incidents.problem && !live.lostSince));
  const open = $derived(alerts.value?.filter((alert) => !isParked(alert)) ?? []);
  const parked = $derived(
    [
      { show: 'shelved', word: 'shelved', count: alerts.value?.filter(isShelved).length },
      { show: 'maintenance', word: 'in maintenance', count: alerts.value?.filter(isInMaintenance).length },
    ].filter(({ count }) => count),
  );
  const usualGrouping = $derived(sites.all.length > 1 ? 'site' : 'cause');
  const grouping = $derived(groupingOf(route.params.group ?? usualGrouping));
  const map = $derived(route.params.show === 'map');

  /** A node that has just started has no hour to show yet. */
  const chart = new Resource(async (signal) => {
    const until = clock.read() + 1000;
    const hour = await histogram({}, { from: until - HOUR, until }, 61, signal);
    const oldest = Math.min(...hour.counts.counts.map((c) => Date.parse(c.time ?? '')));
    const minutes = [2, 3, 5, 10, 30].find((m) => until - m * MINUTE <= oldest);
    if (!minutes) return { ...hour, period: 'hour' };
    return {
      ...(await histogram({}, { from: until - minutes * MINUTE, until }, 90, signal)),
      period: `${minutes} minutes`,
    };
  }, 10_000);
</script>

<div class={['situation', { wall: route.params.wall, 'with-incidents': withIncidents }]}>
  <h1 class="unseen">Situation</h1>
  <Figures />
  {#if withIncidents}<IncidentsCard />{/if}
  <section
    class={['card alerts', { footed: parked.length }]}
    aria-labelledby="open-alerts"
    style:--rows={Math.min(open.length * (grouping ? 2 : 1) || 5, 6)}
  >
    <header>
      <h2 id="open-alerts">Open alerts</h2>
      <span class="muted grow clip">
        {#if route.params.wall}by {grouping ?? 'root cause'}{/if}
      </span>
      {#if !route.params.wall}<GroupPicker usual={usualGrouping} />{/if}
      <a class="link small" href={route.to('alerts')}>All alerts</a>
    </header>
    <Loaded from={alerts}>
      {#if open.length}<LeftOut /><AlertList items={open} {grouping} />{:else}<LeftOut><Calm /></LeftOut>{/if}
      {#if parked.length}
        <p class="parked row small">
          {#each parked as { show, word, count } (show)}
            <a class="link" href={route.to('alerts', { show })}>{count} {word}</a>
          {/each}
        </p>
      {/if}
    </Loaded>
  </section>
  <section class="card sites" aria-labelledby="sites">
    <header>
      <h2 id="sites" class="grow">Sites</h2>
      <div class="segments" role="group" aria-label="Show sites as">
        <button aria-pressed={!map} onclick={() => route.replace(route.with({ show: undefined }))}>
          <Icon name="network" size={13} />Tiers
        </button>
        <button aria-pressed={map} onclick={() => route.replace(route.with({ show: 'map' }))}>
          <Icon name="map" size={13} />Map
        </button>
      </div>
    </header>
    {#if map}<SiteMap />{:else}<Loaded from={sites}><Tiers /></Loaded>{/if}
  </section>
  <section class="card rate" aria-labelledby="event-rate">
    <header>
      <h2 id="event-rate">Events</h2>
      {#if chart.value}
        {const { period, counts } = $derived(chart.value)}
        <span class="muted grow clip">
          {counts.total.toLocaleString('en')} in the last {period}
        </span>
        {#if counts.missing.length}<span
            class="badge"
            data-tone="unknown"
            title={counts.missing.map((m) => sites.titleOf(m.name)).join(', ')}
          >
            Incomplete for {plural(counts.missing.length, 'node')}
          </span>{/if}
      {/if}
    </header>
    <Loaded from={chart}>
      {#snippet children(data)}
        <div class="plot">
          <Histogram
            {data}
            onzoom={({ from, until }) => route.go(route.to('events', { from: iso(from), until: iso(until) }))}
          />
        </div>
      {/snippet}
    </Loaded>
  </section>
  <section class="card" aria-labelledby="latest-events">
    <header>
      <h2 id="latest-events" class="grow">Latest warnings and errors</h2>
      <a class="link small" href={route.to('events', { q: 'severity:warning' })}>All events</a>
    </header>
    <RecentEvents severity="warning" />
  </section>
</div>

<style>
  .situation {
    display: grid;
    flex: 1;
    grid-template: var(--top, auto) minmax(280px, 1fr) 238px / minmax(0, 1fr) minmax(0, 1fr);
    gap: 12px;
    min-width: 0;
    overflow: auto;
    padding: 12px;
  }
  .with-incidents {
    --top: max-content max-content;
  }
  /* Nobody scrolls a wall display, so the alerts get the full height. */
  .wall {
    grid-template-rows: var(--top, auto) minmax(0, 2fr) minmax(0, 1fr);
  }
  .wall .alerts {
    grid-row: span 2;
  }
  .wall .rate {
    display: none;
  }
  .parked {
    flex: none;
    gap: 16px;
    height: 32px;
    padding: 0 16px;
    border-top: 1px solid var(--line);
  }
  .footed {
    --foot: 32px;
  }
  .plot {
    display: flex;
    flex: 1;
    padding: 12px 16px 8px 8px;
  }
  @media (max-width: 1000px) {
    .situation {
      display: flex;
      flex-direction: column;
    }
    .card {
      flex: none;
      height: 238px;
    }
    .alerts {
      height: calc(47px + var(--foot, 0px) + var(--rows) * 60px);
    }
    .sites {
      height: 400px;
    }
  }
</style>
