<!-- The ports of an SNMP device: a strip of all, and a table with their traffic and neighbours. -->
<script lang="ts">
  import { send } from '../api/http';
  import { Resource } from '../api/resource.svelte';
  import type { Reading } from '../api/types';
  import { readingKey, stateKey } from '../format/order';
  import { parent } from '../format/paths';
  import Trend from '../history/Trend.svelte';
  import { labelOf } from '../state/labels.svelte';
  import Failure from '../ui/Failure.svelte';
  import SearchField from '../ui/SearchField.svelte';
  import Loaded from '../ui/Loaded.svelte';
  import Mark from '../ui/Mark.svelte';
  import { Sort } from '../ui/sort.svelte';
  import SortedTable from '../ui/SortedTable.svelte';
  import Status from '../ui/Status.svelte';
  import Time from '../ui/Time.svelte';
  import Cell from './Cell.svelte';
  import type { Faults } from './faults.svelte';
  import { isUnsupported } from './layout';
  import Pager from './Pager.svelte';
  import { Ports, summary, TABLE, type Port } from './ports.svelte';
  import PortStrip from './PortStrip.svelte';

  let { folder, faults, link }: { folder: string; faults: Faults; link: (path: string) => string } = $props();

  const PAGE = 100;
  const path = $derived(folder);
  // svelte-ignore state_referenced_locally (a page has one Faults)
  const ports = new Ports(() => path, faults, TABLE);
  let filter = $state('');
  let inUse = $state(false);
  let first = $state(0);
  const sort = new Sort(() => (first = 0));

  type Cable = Record<'a' | 'a_port' | 'a_interface' | 'b' | 'b_port' | 'b_interface' | 'state', string> & {
    b_monitored: boolean;
  };
  const cables = new Resource(
    async (signal): Promise<{ cables: Cable[] }> =>
      (await send('GET', 'v1/neighbours', { query: { path: parent(path) }, signal })).json(),
    30_000,
  );
  const ends = $derived(
    Map.groupBy(
      (cables.value?.cables ?? []).flatMap((c) => [
        { at: c.a_interface, device: c.b, port: c.b_port, monitored: c.b_monitored, seen: c.state === 'seen' },
        { at: c.b_interface, device: c.a, port: c.a_port, monitored: true, seen: c.state === 'seen' },
      ]),
      (end) => end.at,
    ),
  );
  const neighbours = (port: Port) =>
    (ends.get(port.path) ?? []).map((end) => ({ ...end, name: end.monitored ? labelOf(end.device) : end.device }));
  const neighbourText = (port: Port) =>
    neighbours(port)
      .map((end) => `${end.name} ${end.port}`)
      .join(' ');

  const get = (port: Port, name: string) => ports.readings.get(port.path, name);
  const alias = (port: Port) => String(get(port, 'alias')?.value ?? '');
  function bits(port: Port, name: string): Reading | undefined {
    const rate = get(port, name);
    return rate && { ...rate, unit: 'bit/s', value: rate.value === null ? null : Number(rate.value) * 8 };
  }
  /** Both directions. If one of them is not known, neither is the sum. */
  function errors(port: Port): Reading | undefined {
    const both = ['in_error_rate', 'out_error_rate']
      .flatMap((n) => get(port, n) ?? [])
      .filter((r) => !isUnsupported(r));
    const [like, sum] = [
      both.find((r) => r.quality !== 'good') ?? both[0],
      both.reduce((n, r) => n + Number(r.value), 0),
    ];
    return like && { ...like, value: both.some((r) => r.value === null) ? null : sum };
  }

  const words = $derived(filter.toLowerCase().split(/\s+/).filter(Boolean));
  const shown = $derived(
    ports.all.filter((port) => {
      if (inUse && port.tone === 'off' && port.state !== 'Dormant') return false;
      const text = words.length ? `${port.name} ${alias(port)} ${summary(port)} ${neighbourText(port)}` : '';
      return words.every((word) => text.toLowerCase().includes(word));
    }),
  );
</script>

{#snippet traffic(port: Port, name: string)}
  {const rate = $derived(bits(port, name))}
  <td class="right">
    <!-- The zeros of a port that is not up would only hide the traffic of the others. -->
    {#if port.tone === 'normal' || port.tone === 'unknown' || Number(rate?.value)}
      <div class="traffic">
        <Cell reading={rate} />
        <div class="trend">
          {#if rate?.quality === 'good'}
            <Trend address="{port.path}:{name}" trail={ports.readings.trail(port.path, name)} />
          {/if}
        </div>
      </div>
    {/if}
  </td>
{/snippet}

<Loaded from={ports}>
  {#snippet children({ partial })}
    <div class="scroll ports" role="region" aria-label="Ports">
      <div class="pad stack tight top">
        {#if ports.readings.problem}<Failure problem={ports.readings.problem} />{/if}
        <div><PortStrip ports={ports.all} {link} /></div>
        <div class="row wrapping filters">
          <SearchField
            label="Filter ports"
            placeholder="Filter by name, description, state or neighbour"
            bind:value={filter}
            oninput={() => (first = 0)}
          />
          <label class="row">
            <input type="checkbox" bind:checked={inUse} oninput={() => (first = 0)} />Only ports in use
          </label>
        </div>
        {#if partial}<p class="muted">These are the first {ports.all.length} ports. The Tree lists all.</p>{/if}
        {#if cables.problem}<p class="muted">The neighbours are not known: {cables.problem.message}</p>{/if}
      </div>
      <SortedTable
        label="Ports"
        rows={shown}
        key={(r) => r.path}
        {sort}
        {first}
        {partial}
        limit={PAGE}
        empty="No ports match"
        columns={[
          { title: 'Port', by: (r) => r.name },
          { title: 'Description', by: alias, class: 'roomy' },
          { title: 'State', by: (r) => stateKey(r.state, r.tone) },
          { title: 'Speed', by: (r) => readingKey(get(r, 'speed')), class: 'right' },
          { title: 'In', by: (r) => readingKey(bits(r, 'in_rate')), class: 'right rate' },
          { title: 'Out', by: (r) => readingKey(bits(r, 'out_rate')), class: 'right rate' },
          { title: 'Errors', by: (r) => readingKey(errors(r)), class: 'right', hint: 'Per second, in both directions' },
          { title: 'Neighbour', by: neighbourText },
        ]}
      >
        {#snippet children(port)}
          {const faulty = $derived(errors(port))}
          <tr class={{ stale: port.tone === 'unknown', idle: port.tone === 'off' }}>
            <th scope="row">
              <a class="name" href={link(port.path)}><bdi>{port.name}</bdi></a>
              {#if port.trouble && !port.failed}<Mark tone={port.trouble} size={10} label={port.trouble} />{/if}
              {#if alias(port)}<bdi class="cramped muted small">{alias(port)}</bdi>{/if}
            </th>
            <td class="text roomy"><bdi>{alias(port)}</bdi></td>
            <td>
              <Status word={port.state} tone={port.tone} text={port.state} />
              {#if port.failed}
                {#if port.since}<span class="toned" data-tone={port.tone}><Time at={port.since} bare /></span>{/if}
                <span class="was toned small" data-tone={port.tone}>was up</span>
              {:else if port.last}<span class="was small">was {port.last.toLowerCase()}</span>{/if}
            </td>
            <td class="right"><Cell reading={get(port, 'speed')} /></td>
            {@render traffic(port, 'in_rate')}
            {@render traffic(port, 'out_rate')}
            <td class="right">
              {#if port.tone === 'normal' || port.tone === 'unknown' || Number(faulty?.value)}
                <Cell reading={faulty} tone={faults.tone(port.path, 'in_error_rate')} />
              {/if}
            </td>
            <td class="text">
              {#each neighbours(port) as end, i (i)}
                {const seen = $derived(end.seen && port.tone !== 'unknown' && !cables.problem)}
                <div class={{ stale: !seen }}>
                  {#if end.monitored}<a class="link" href={link(end.device)}><bdi>{end.name}</bdi></a>
                  {:else}<bdi>{end.name}</bdi>{/if}
                  <bdi class="muted port">{end.port}</bdi>
                  {#if !seen}<span class="unseen">(last known)</span>{/if}
                </div>
              {/each}
            </td>
          </tr>
        {/snippet}
      </SortedTable>
      <Pager bind:first size={PAGE} total={shown.length} />
    </div>
  {/snippet}
</Loaded>

<style>
  .ports {
    position: relative;
    container-type: inline-size;
  }
  .top {
    position: sticky;
    left: 0;
    gap: 12px;
    border-bottom: 1px solid var(--line);
  }
  .ports :global(.table :is(th, td):not(:first-child, :last-child)) {
    padding-inline: 8px;
  }
  .ports .text {
    min-width: 120px;
    padding-block: 2px;
    white-space: normal;
    overflow-wrap: anywhere;
  }
  .filters {
    column-gap: 16px;
  }
  .idle {
    color: var(--text-3);
  }
  .name {
    display: inline-block;
    width: max-content;
    min-width: 24px;
    max-width: 200px;
    padding-block: 2px;
    white-space: normal;
    overflow-wrap: anywhere;
  }
  a:hover {
    text-decoration: underline;
  }
  .was {
    display: block;
    padding-left: 18px;
  }
  .port {
    white-space: nowrap;
  }
  .traffic {
    display: flex;
    align-items: center;
    justify-content: flex-end;
    gap: 6px;
  }
  .trend,
  .trend :global(svg) {
    flex: none;
    width: 44px;
  }
  .ports :global(.table th.rate.rate.rate) {
    padding-right: 58px;
  }
  .cramped {
    display: none;
  }
  @container (max-width: 720px) {
    .ports :global(.roomy) {
      display: none;
    }
    .cramped {
      display: block;
      padding-bottom: 4px;
      font-weight: 400;
      white-space: normal;
      overflow-wrap: anywhere;
    }
  }
</style>
