<!-- The map of a site. A large one starts folded, but shows every device that has a problem. -->
<script lang="ts">
  import { SvelteSet } from 'svelte/reactivity';
  import { live } from '../../../api/live.svelte';
  import { Resource } from '../../../api/resource.svelte';
  import { byTitle } from '../../../format/order';
  import { title } from '../../../format/paths';
  import { isAbnormal } from '../../../format/tones';
  import { capital, plural } from '../../../format/words';
  import { route } from '../../../state/route.svelte';
  import Health from '../../../context/Health.svelte';
  import Empty from '../../../ui/Empty.svelte';
  import SearchField from '../../../ui/SearchField.svelte';
  import Loaded from '../../../ui/Loaded.svelte';
  import { loadNetwork } from './api';
  import Diagram from './Diagram.svelte';
  import { arrange, withUplinks, type Station } from './model';
  import { cableLoad, deviceStatus } from './status';

  let { path, name }: { path: string; name: string } = $props();

  /** Levels are unfolded as long as the map has no more devices than this. */
  const AT_FIRST = 40;
  const network = new Resource((signal) => loadNetwork(path, name, signal), 10_000);
  const outdated = $derived(Boolean(network.problem || live.lostSince));
  const devices = $derived(network.value?.devices);
  const stations = $derived(arrange(network.value?.cables ?? [], (path) => title(devices?.get(path) ?? { path })));
  const uncabled = $derived.by(() => {
    const cabled = new Set(stations.map(({ id }) => id));
    return [...(devices?.values() ?? [])].filter((d) => d.kind === 'snmp' && !cabled.has(d.path)).sort(byTitle);
  });

  const MODES = { overview: 'Overview', problems: 'Problems', all: 'All' };
  const mode = $derived(Object.keys(MODES).find((id) => id === route.params.show) ?? 'overview');
  const unfolded = new SvelteSet<string>();
  let search = $state('');
  const wanted = $derived(search.trim().toLowerCase());
  const found = $derived(
    new Set(
      wanted
        ? stations.filter((s) =>
            `${s.name} ${s.monitored ? s.id.slice(path.length) : ''}`.toLowerCase().includes(wanted),
          )
        : [],
    ),
  );

  const hasProblem = (station: Station) =>
    isAbnormal(deviceStatus(station, devices?.get(station.id), outdated).tone) ||
    station.uplinks.some(({ cable }) => isAbnormal(cableLoad(cable, station, outdated).tone));

  const problems = $derived(stations.filter(hasProblem));
  const first = $derived((wanted ? [...found] : mode === 'problems' ? problems : [])[0]?.id);
  let target = $derived(first);

  function unfold(station: Station) {
    target = station.below.find((next) => !shown.includes(next))?.id;
    unfolded.add(station.id);
  }

  const shown = $derived.by(() => {
    const folded = Math.max(2, stations[AT_FIRST]?.level ?? Infinity); // the first level that is
    const chosen = wanted
      ? found
      : stations.filter((s) => mode === 'all' || (mode === 'overview' && s.level < folded) || hasProblem(s));
    const all = withUplinks(chosen);
    for (const station of stations)
      if (all.has(station) && unfolded.has(station.id)) station.below.forEach((s) => all.add(s));
    const whole = withUplinks(all);
    return stations.filter((station) => whole.has(station));
  });
</script>

<section aria-label="Map">
  <Loaded from={network}>
    {#snippet children({ sites, devices, cables })}
      {#if cables.length}
        <div class="bar">
          <SearchField
            label="Find a device on the map"
            placeholder="Find a device"
            main
            bind:value={search}
            oninput={() => unfolded.clear()}
          />
          <span class="muted small number" role="status">{shown.length} of {plural(stations.length, 'device')}</span>
          <div class="segments" role="group" aria-label="Show">
            {#each Object.entries(MODES) as [id, label] (id)}
              <button
                aria-pressed={mode === id && !wanted}
                onclick={() => {
                  unfolded.clear();
                  search = '';
                  route.replace(route.with({ show: id }));
                }}
              >
                {label}
                {#if id === 'problems' && problems.length}<strong class="number">{problems.length}</strong>{/if}
              </button>
            {/each}
          </div>
        </div>
        {#if shown.length}
          <Diagram stations={shown} {devices} {outdated} {found} {target} onunfold={unfold} />
        {:else if wanted}<Empty icon="search" title="No device on the map matches" />
        {:else}<Empty icon="check" title="No device or cable on the map has a problem" />{/if}
      {:else}
        <Empty
          icon="network"
          title="No cables are known"
          text="Add the site's switches as SNMP devices, and switch LLDP or CDP on in them."
        />
      {/if}
      {#each sites.filter(({ state }) => state === 'hidden' || state === 'unavailable') as { detail }, i (i)}
        <p class="note small toned" data-tone="unknown" role="status">{capital(detail)}</p>
      {/each}
      {#if uncabled.length}
        <details class="note">
          <summary>{plural(uncabled.length, 'SNMP device')} without a known cable</summary>
          <ul>
            {#each uncabled as device (device.path)}
              <li class="row">
                <a class="link wrap grow" href={route.panel({ context: device.path })}><bdi>{title(device)}</bdi></a>
                <Health of={outdated ? { ...device, status: 'unknown', state: undefined } : device} />
              </li>
            {/each}
          </ul>
        </details>
      {/if}
    {/snippet}
  </Loaded>
</section>

<style>
  section {
    display: flex;
    flex-direction: column;
    min-width: 0;
    min-height: 0;
  }
  .note {
    flex: none;
    max-height: 40%;
    overflow: auto;
    padding: 6px 16px;
    border-top: 1px solid var(--line);
  }
  li {
    min-height: 24px;
  }
</style>
