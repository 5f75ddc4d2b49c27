<!-- All ports of a site, the busiest first. -->
<script lang="ts">
  import { live } from '../../../api/live.svelte';
  import { Resource } from '../../../api/resource.svelte';
  import { title } from '../../../format/paths';
  import { plural } from '../../../format/words';
  import { route } from '../../../state/route.svelte';
  import Empty from '../../../ui/Empty.svelte';
  import SearchField from '../../../ui/SearchField.svelte';
  import Loaded from '../../../ui/Loaded.svelte';
  import { Sort } from '../../../ui/sort.svelte';
  import SortedTable from '../../../ui/SortedTable.svelte';
  import Status from '../../../ui/Status.svelte';
  import Time from '../../../ui/Time.svelte';
  import { loadPorts, type Port } from './api';
  import { busier, BUSY, isDown } from './model';
  import { bitRate, percent } from './status';

  let { path, name }: { path: string; name: string } = $props();

  const PAGE = 100;
  let limit = $state(PAGE);
  let filter = $state('');
  const sort = new Sort(() => (limit = PAGE));
  const words = $derived(filter.toLowerCase().split(/\s+/).filter(Boolean));
  /** A site has thousands of ports. All are loaded only to be sorted or filtered. */
  const whole = $derived(Boolean(sort.column || words.length));
  let needed = PAGE;
  const list = new Resource((signal) => loadPorts(path, name, needed, signal), 10_000);
  $effect(() => {
    const now = whole ? 0 : limit;
    if (now === needed) return;
    needed = now;
    list.refresh(); // in place, which keeps the focus on the header
  });
  const outdated = $derived(Boolean(list.problem || live.lostSince));

  const deviceOf = (port: Port) => title({ path: port.device, label: port.device_label });
  const loadOf = (port: Port) => busier(port.in_percent, port.out_percent);
  /** Old rates do not take part in a ranking. */
  const ranked = (port: Port, n: number | null) => (port.traffic === 'good' ? n : null);
  const matches = (port: Port) => {
    const text = `${deviceOf(port)} ${port.device} ${port.port} ${port.description}`.toLowerCase();
    return words.every((word) => text.includes(word));
  };
</script>

{#snippet rate(bps: number | null, share: number | null = null)}
  <td class="right number" title={share === null ? undefined : percent(share)}>{bps === null ? '–' : bitRate(bps)}</td>
{/snippet}

<section aria-label="Busiest ports">
  <div class="bar">
    <h2 class="grow">Busiest ports</h2>
    <SearchField label="Filter ports" placeholder="Device, port or description" bind:value={filter} grow={false} />
  </div>
  <Loaded from={list}>
    {#snippet children({ ports, total, not_current })}
      {const rows = $derived(words.length ? ports.filter(matches) : ports)}
      {const count = $derived(words.length ? rows.length : total)}
      {const partial = $derived(whole && ports.length < total)}
      {#if total}
        <div class="scroll">
          <SortedTable
            label="Ports"
            {rows}
            {sort}
            {limit}
            {partial}
            key={(r) => r.interface}
            empty={partial ? 'Searching…' : 'No port matches.'}
            columns={[
              { title: 'Device', by: (r) => `${deviceOf(r)} ${r.port}` },
              { title: 'Port', by: (r) => r.port },
              { title: 'Load', by: (r) => ranked(r, loadOf(r)), class: 'right' },
              { title: 'In', by: (r) => ranked(r, r.in_bps), class: 'right' },
              { title: 'Out', by: (r) => ranked(r, r.out_bps), class: 'right' },
              { title: 'Speed', by: (r) => r.speed, class: 'right' },
            ]}
          >
            {#snippet children(port)}
              {const load = $derived(loadOf(port))}
              {const stale = $derived(outdated || port.traffic === 'stale')}
              <tr class={{ stale, selected: port.interface === route.params.context }}>
                <td class="prose"><a href={route.panel({ context: port.device })}><bdi>{deviceOf(port)}</bdi></a></td>
                <th scope="row">
                  <a class="link" title={port.description || undefined} href={route.panel({ context: port.interface })}>
                    <bdi>{port.port}</bdi>
                  </a>
                </th>
                <td class="right number">
                  {#if port.traffic === 'unknown' && (stale || !isDown(port))}<Status word="unknown" />
                  {:else if stale}<Status word="stale" /> <Time at={port.sampled ?? undefined} bare />
                  {:else if isDown(port)}<Status word="down" tone="off" />
                  {:else if load === null}<span title="The port's speed is unknown">–</span>
                  {:else if load >= BUSY}<Status word="warning" text={percent(load)} />
                  {:else}{percent(load)}{/if}
                </td>
                {@render rate(port.in_bps, port.in_percent)}{@render rate(port.out_bps, port.out_percent)}
                {@render rate(port.speed)}
              </tr>
            {/snippet}
          </SortedTable>
        </div>
        <div class="row wrapping foot small">
          <span class="muted grow number">{Math.min(limit, rows.length)} of {plural(count, 'port')}</span>
          {#if not_current}<Status
              word="unknown"
              text="{not_current.toLocaleString('en')} without current traffic"
            />{/if}
          {#if count > limit}<button class="button compact" onclick={() => (limit += PAGE)}>Show more</button>{/if}
        </div>
      {:else}
        <Empty icon="network" title="No ports are known" text="They come from the site's SNMP devices." />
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
  section :global(.table :is(th, td):not(:first-child, :last-child)) {
    padding-inline: 6px;
  }
  .scroll td.prose {
    min-width: 104px;
    padding-right: 6px;
  }
  a:hover {
    text-decoration: underline;
  }
  .foot {
    flex: none;
    min-height: 36px;
    padding: 4px 16px;
    border-top: 1px solid var(--line);
  }
</style>
