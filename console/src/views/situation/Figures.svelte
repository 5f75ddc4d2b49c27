<!-- The counts at the top of Situation. What is unknown is counted as unknown, never as OK. -->
<script lang="ts">
  import { live } from '../../api/live.svelte';
  import { Resource } from '../../api/resource.svelte';
  import type { Site } from '../../api/types';
  import { MINUTE } from '../../format/time';
  import { toneOf, type Tone } from '../../format/tones';
  import { alerts } from '../../state/alerts.svelte';
  import { useSites } from '../../state/overview.svelte';
  import { route } from '../../state/route.svelte';
  import Mark from '../../ui/Mark.svelte';
  import Time from '../../ui/Time.svelte';
  import { loadCoverage } from '../coverage/coverage';

  interface Part {
    tone: Tone;
    count: number;
    word: string;
  }

  const sites = useSites();
  /** A wall display does not load coverage, since nobody can fix a hole there. */
  const wall = $derived(Boolean(route.params.wall));
  const coverage = new Resource(async (signal) => (wall ? undefined : loadCoverage({ summary: true }, signal)), MINUTE);
  const oldHoles = $derived(Boolean(coverage.problem || live.lostSince));
  const total = (pick: (site: Site) => number) => sites.all.reduce((sum, site) => sum + pick(site), 0);
  const devices = $derived(total((s) => s.devices));
  const down = $derived(total((s) => s.down));
  const unknown = $derived(total((s) => s.unknown));
  const ok = $derived(Math.max(0, devices - down - unknown));
  const reachable = $derived(sites.all.length - sites.unreachable.length);
  const severities = $derived(
    ['critical', 'error', 'warning'].map((word): Part => ({ tone: toneOf(word), count: alerts.count(word), word })),
  );
  const lesser = $derived(alerts.active.length - severities.reduce((sum, part) => sum + part.count, 0));
  const oldest = $derived(alerts.unacknowledged.map((alert) => alert.since).sort()[0]);
  const oldAlerts = $derived(Boolean(alerts.problem || live.lostSince));
  const oldSites = $derived(Boolean(sites.problem || live.lostSince));
  const orLeftOut = (calm: string) => (sites.leftOut('/').length ? 'Some are left out' : calm);
  const known = (loaded: unknown, count: number) => (loaded ? count.toLocaleString('en') : '–');
</script>

{#snippet outdated()}
  <span class="row toned" data-tone="unknown"><Mark tone="unknown" size={10} />Out of date</span>
{/snippet}

{#snippet breakdown(parts: Part[], calm: string, old: boolean)}
  {const abnormal = $derived(parts.filter((part) => part.count && part.word))}
  <span class="parts small">
    {#if old}{@render outdated()}{/if}
    {#each abnormal as { tone, count, word } (word)}<span class="row toned" data-tone={tone}>
        <Mark {tone} size={10} />{count}
        {word}
      </span>{:else}{#if !old}<span class="muted">{calm}</span>{/if}{/each}
  </span>
  <span class="meter" aria-hidden="true">
    {#each parts.filter((part) => part.count) as part, i (i)}<i data-tone={part.tone} style:flex-grow={part.count}
      ></i>{:else}<i class="blank"></i>{/each}
  </span>
{/snippet}

<div class="figures">
  <a class={['card', { old: oldAlerts }]} href={route.to('alerts')}>
    <span class="soft">Active alerts</span>
    <span class="big number">{known(alerts.value, alerts.active.length)}</span>
    {@render breakdown(
      [...severities, { tone: 'notice', count: lesser, word: 'other' }],
      alerts.value ? orLeftOut('None') : '',
      oldAlerts,
    )}
  </a>
  <a class={['card', { old: oldAlerts }]} href={route.to('alerts', { show: 'unacknowledged' })}>
    <span class="soft">Unacknowledged</span>
    <span class="big number">{known(alerts.value, alerts.unacknowledged.length)}</span>
    <span class="parts small muted">
      {#if oldAlerts}{@render outdated()}{:else if oldest}<span>
          Oldest waiting <Time at={oldest} bare />
        </span>{:else if alerts.value}{orLeftOut('Nothing is waiting')}{/if}
    </span>
    <span class="meter" aria-hidden="true">
      {#each alerts.unacknowledged.slice(0, 24) as alert (alert.id)}<i class="unit" data-tone={toneOf(alert.severity)}
        ></i>{/each}<i class="blank"></i>
    </span>
  </a>
  <a class={['card', { old: oldSites }]} href={route.to('network')}>
    <span class="soft">Nodes reachable</span>
    <span class="big number">
      {known(sites.value, reachable)} <small>of {known(sites.value, sites.all.length)}</small>
    </span>
    {@render breakdown(
      [
        { tone: 'normal', count: reachable, word: '' },
        { tone: 'unknown', count: sites.unreachable.length, word: 'unreachable' },
      ],
      sites.value ? (sites.all.length ? 'All reachable' : 'No node is in view') : '',
      oldSites,
    )}
  </a>
  <a class={['card', { old: oldSites }]} href={route.to('tree', { abnormal: ok < devices ? '1' : '' })}>
    <span class="soft">Devices responding</span>
    <span class="big number">{known(sites.value, ok)} <small>of {known(sites.value, devices)}</small></span>
    {@render breakdown(
      [
        { tone: 'normal', count: ok, word: '' },
        { tone: 'critical', count: down, word: 'down' },
        { tone: 'unknown', count: unknown, word: 'unknown' },
      ],
      devices ? 'None down' : sites.value ? 'None added yet' : '',
      oldSites,
    )}
  </a>
  {#if !wall}
    <a class={['card holes', { old: oldHoles }]} href={route.to('coverage')}>
      <span class="soft">Holes in coverage</span>
      <span class="big number">{known(coverage.value, coverage.value?.open ?? 0)}</span>
      {@render breakdown(
        [
          { tone: coverage.value?.silent ? 'error' : 'warning', count: coverage.value?.open ?? 0, word: 'open' },
          { tone: 'unknown', count: coverage.value?.unknown ?? 0, word: 'unknown' },
        ],
        coverage.value ? 'None open' : '',
        oldHoles,
      )}
    </a>
  {/if}
</div>

<style>
  .figures {
    display: grid;
    flex: none;
    grid-column: 1 / -1;
    grid-auto-columns: minmax(0, 1fr);
    grid-auto-flow: column;
    gap: 12px;
  }
  .card {
    padding: 12px 16px 16px;
  }
  .old {
    background-image: var(--hatch);
  }
  .card:hover {
    border-color: var(--line-strong);
  }
  .big {
    font-size: 28px;
    font-weight: 600;
    line-height: 36px;
    height: 38px;
    letter-spacing: -0.02em;
  }
  small {
    color: var(--text-3);
    font-size: 14px;
    font-weight: 400;
    letter-spacing: 0;
  }
  .parts {
    display: flex;
    flex: 1;
    flex-wrap: wrap;
    align-content: flex-start;
    gap: 0 12px;
    min-height: 16px;
  }
  .parts .row {
    gap: 5px;
  }
  .meter {
    display: flex;
    gap: 2px;
    height: 4px;
    margin-top: 10px;
  }
  i {
    min-width: 4px;
    border-radius: 2px;
    background: var(--tone-mark);
  }
  i[data-tone='normal'] {
    background: var(--line-strong);
  }
  .unit {
    flex: 0 1 20px;
  }
  .blank {
    flex: 1;
    background: var(--line);
  }
  @media (max-width: 760px) {
    .figures {
      grid-template-columns: repeat(2, minmax(0, 1fr));
      grid-auto-flow: row;
      gap: 8px;
    }
    .holes {
      grid-column: 1 / -1;
      flex-direction: row;
      align-items: center;
      justify-content: space-between;
    }
    .holes .parts {
      flex: none;
    }
    .holes :is(.big, .meter) {
      display: none;
    }
    .card {
      padding: 10px 12px 12px;
    }
    .big {
      font-size: 24px;
      line-height: 30px;
      height: 32px;
    }
  }
</style>
