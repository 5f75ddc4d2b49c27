<!-- A device at a glance: what is wrong, how well and how busy it is, its parts, and what it is. -->
<script lang="ts">
  import { Readings } from '../api/readings.svelte';
  import { Resource } from '../api/resource.svelte';
  import type { Child, Context } from '../api/types';
  import Values from '../context/Values.svelte';
  import { title } from '../format/paths';
  import HistoryDialog from '../history/HistoryDialog.svelte';
  import { openDialog } from '../state/overlays.svelte';
  import { route } from '../state/route.svelte';
  import Failure from '../ui/Failure.svelte';
  import Cell from './Cell.svelte';
  import type { Faults } from './faults.svelte';
  import HealthTile from './HealthTile.svelte';
  import JobUrl from './JobUrl.svelte';
  import {
    ABOUT,
    hasProfile,
    isPlain,
    isUnsupported,
    overviewTables,
    supported,
    tilesOf,
    titleOf,
    type Variable,
  } from './layout';
  import PortSummary from './PortSummary.svelte';
  import Problems from './Problems.svelte';
  import ResponseTime from './ResponseTime.svelte';
  import Rows from './Rows.svelte';
  import { loadTables } from './tables';
  import { responseTimeOf } from './uptime';
  import Uptime from './Uptime.svelte';

  interface Props {
    device: Context;
    folders: Child[];
    /** The folder of its ports. */
    ports?: string;
    faults: Faults;
    link: (path: string) => string;
  }
  let { device, folders, ports, faults, link }: Props = $props();

  const plain = $derived(isPlain(device, folders));
  const wanted = $derived(
    overviewTables(device, folders)
      .map((f) => f.path)
      .join(' '),
  );
  const tables = new Resource((signal) => loadTables(wanted.split(' ').filter(Boolean), signal), 10_000);
  const withRows = $derived(tables.value?.filter((table) => table.columns.length) ?? []);
  const own = new Readings(() => [device.path]);
  const cells = new Readings(() => withRows.flatMap((table) => table.rows.map((row) => row.path)));

  const current = (v: Variable) => own.get(device.path, v.name) ?? v;
  const tiles = $derived(tilesOf(device).filter((v) => !isUnsupported(current(v))));
  const groups = $derived(
    (device.layout?.groups ?? [])
      .map(({ name, values = [] }) => ({ name, values: supported(device, values) }))
      .filter((group) => group.values.length),
  );
  const responseTime = $derived(responseTimeOf(device));
  const about = $derived(supported(device, ABOUT).filter((v) => v.value));
  const problem = $derived(tables.problem ?? cells.problem);
</script>

{#snippet group(name: string, values: Variable[], wide = false)}
  <section class={['card', { wide }]}>
    <header><h3><bdi>{name}</bdi></h3></header>
    <dl class={{ facts: wide }}>
      {#each values as v (v.name)}
        <dt>
          <button
            aria-haspopup="dialog"
            title={v.description}
            onclick={() => openDialog(HistoryDialog, { path: device.path, name: v.name, type: v.type })}
          >
            <bdi>{titleOf(device, v.name)}</bdi>
          </button>
        </dt>
        <dd><Cell reading={current(v)} tone={faults.tone(device.path, v.name)} /></dd>
      {/each}
    </dl>
  </section>
{/snippet}

<!-- svelte-ignore a11y_no_noninteractive_tabindex (a scrolling region must be reachable by keyboard) -->
<div class="scroll" role="region" aria-label="Overview" tabindex="0">
  <div class="stack pad page">
    <Problems {faults} />
    {#if !hasProfile(device)}{@render service()}{/if}
    {#if tiles.length}
      <ul class="tiles" aria-label="Main values">
        {#each tiles as v (v.name)}
          <HealthTile
            title={titleOf(device, v.name)}
            reading={current(v)}
            type={v.type}
            trail={own.trail(device.path, v.name)}
            {faults}
          />
        {/each}
      </ul>
    {/if}
    {#if ports && device.variables.some((v) => v.name === 'bridge_ports')}{@render strip(ports)}{/if}
    {#if groups.length}
      <div class="groups">
        {#each groups as { name, values }, i (i)}{@render group(name, values)}{/each}
      </div>
    {/if}
    {#if problem}<Failure {problem} />{/if}
    {#if withRows.length}
      <div class="tables">
        {#each withRows as table (table.path)}
          {const label = $derived(title(folders.find((f) => f.path === table.path) ?? table))}
          <section class="card">
            <header>
              <h3 class="grow"><bdi>{label}</bdi></h3>
              <a
                class="link small"
                href={route.with({ tab: 'tables', table: table.name })}
                aria-label="Details: {label}"
              >
                Details
              </a>
            </header>
            <div class="sideways"><Rows {table} {label} {device} readings={cells} {faults} {link} brief /></div>
          </section>
        {/each}
      </div>
    {/if}
    {#if ports && !device.variables.some((v) => v.name === 'bridge_ports')}{@render strip(ports)}{/if}
    {#if hasProfile(device)}{@render service()}{/if}
    {#if about.length && !plain}{@render group('About', about, true)}{/if}
  </div>
  {#if plain}<Values context={device} embedded />{/if}
</div>

{#snippet service()}
  {#if responseTime}
    <Uptime path={device.path} status={String(own.get(device.path, 'state')?.value)}>
      <ResponseTime {device} name={responseTime} />
    </Uptime>
  {:else if device.kind === 'push' && !hasProfile(device)}
    <JobUrl {device} />
  {/if}
{/snippet}

{#snippet strip(folder: string)}
  <section class="card">
    <header>
      <h3 class="grow">Ports</h3>
      <a class="link small" href={route.with({ tab: 'ports' })}>Traffic and neighbours</a>
    </header>
    <PortSummary {folder} {faults} {link} />
  </section>
{/snippet}

<style>
  .scroll {
    position: relative;
  }
  .page {
    gap: 12px;
  }
  .page:not(:has(*)) {
    display: none;
  }
  .tiles,
  .groups,
  .tables {
    display: grid;
    grid-template-columns: repeat(auto-fit, minmax(min(var(--column), 100%), 1fr));
    gap: 12px;
  }
  .tiles {
    --column: 132px;
    gap: 8px;
  }
  .groups {
    --column: 240px;
  }
  .tables {
    --column: 560px;
    align-items: start;
  }
  .card > header {
    height: auto;
    min-height: 36px;
  }
  h3 {
    color: var(--text);
    font-size: 13px;
    overflow-wrap: anywhere;
  }
  header a {
    padding-block: 4px;
  }
  .sideways {
    overflow-x: auto;
  }
  .sideways :global(.table:last-child tbody tr:last-child > *) {
    border-bottom: 0;
  }
  dl {
    gap: 2px 16px;
    padding: 8px 16px;
  }
  dl:not(.facts) {
    display: grid;
    grid-template-columns: 1fr auto;
    text-align: right;
  }
  dt {
    color: var(--text-3);
    text-align: left;
  }
  dt button {
    min-width: 24px;
    padding-block: 2px;
  }
  dt button:hover {
    color: var(--accent);
  }
  dd {
    padding-block: 2px;
    overflow-wrap: anywhere;
  }
</style>
