<script lang="ts">
  import { Readings } from '../../api/readings.svelte';
  import { Resource } from '../../api/resource.svelte';
  import { find, readExisting } from '../../api/tree';
  import type { Site } from '../../api/types';
  import { natural, readingKey, stateKey } from '../../format/order';
  import { base, join } from '../../format/paths';
  import { useSites } from '../../state/overview.svelte';
  import { route } from '../../state/route.svelte';
  import Loaded from '../../ui/Loaded.svelte';
  import { Sort } from '../../ui/sort.svelte';
  import SortedTable from '../../ui/SortedTable.svelte';
  import Status from '../../ui/Status.svelte';
  import Time from '../../ui/Time.svelte';
  import Value from '../../ui/Value.svelte';
  import Tiers from './Tiers.svelte';

  const sites = useSites();
  // An export need not show a node's /system or its links, so only what is there is watched.
  const visible = new Resource((signal) => find({ kind: 'node,link', limit: 1000 }, signal), 10_000);
  const paths = $derived(visible.value?.children.map((c) => c.path) ?? []);
  const WATCHED = { node: ['version', 'uptime', 'disk_free'], link: ['peer_name', 'role', 'lag', 'bytes_in'] };
  const readings = new Readings(() =>
    (visible.value?.children ?? [])
      .flatMap((c) => WATCHED[c.kind === 'node' ? 'node' : 'link'].map((name) => `${c.path}:${name}`))
      .slice(0, 1000),
  );

  // This variable changes hourly, and if it were missing at one node, that would end the whole watch.
  const WRITTEN = 'disk_written_per_day';
  const systems = $derived(visible.value?.children.flatMap((c) => (c.kind === 'node' ? [c.path] : [])).join(' '));
  const written = new Resource((signal) => readExisting(systems ? systems.split(' ') : [], WRITTEN, signal), 300_000);
  const readingOf = (path: string, name: string) =>
    name === WRITTEN ? written.value?.get(path) : readings.get(path, name);

  /** The link to a site, at the node above it. */
  function uplink(site: Site): string | undefined {
    const above = sites.all.find((s) => (s.via ?? []).join() === site.via?.slice(0, -1).join());
    const folder = above && join(above.path, 'links');
    return paths.find(
      (p) =>
        folder &&
        p === join(folder, base(p)) &&
        readings.get(p, 'peer_name')?.value === site.name &&
        readings.get(p, 'role')?.value === 'consumer',
    );
  }

  const sort = new Sort();
  const keyOf = (path: string | undefined, name: string) => path && readingKey(readingOf(path, name));
</script>

{#snippet cell(path: string | undefined, name: string)}
  {const reading = $derived(path ? readingOf(path, name) : undefined)}
  <td class="right wide-only">
    {#if reading}<Value {...reading} />{:else}<span class="muted">–</span>{/if}
  </td>
{/snippet}

<Loaded from={sites}>
  <div class="graph"><Tiers /></div>
  <div class="scroll">
    <SortedTable
      rows={sites.all.toSorted((a, b) => natural(a.via?.join(' ') ?? '', b.via?.join(' ') ?? ''))}
      key={(r) => r.via?.join() ?? ''}
      {sort}
      columns={[
        { title: 'Node', by: (r) => sites.title(r) },
        { title: 'Connection', by: (r) => stateKey(r.stale ? 'unreachable' : 'up') },
        { title: 'Devices', by: (r) => r.devices, class: 'right' },
        { title: 'Alerts', by: (r) => r.alerts, class: 'right' },
        { title: 'Round trip', by: (r) => keyOf(r.stale ? undefined : uplink(r), 'lag'), class: 'right wide-only' },
        { title: 'Received today', by: (r) => keyOf(uplink(r), 'bytes_in'), class: 'right wide-only' },
        { title: 'Uptime', by: (r) => keyOf(join(r.path, 'system'), 'uptime'), class: 'right wide-only' },
        { title: 'Free disk', by: (r) => keyOf(join(r.path, 'system'), 'disk_free'), class: 'right wide-only' },
        { title: 'Written a day', by: (r) => keyOf(join(r.path, 'system'), WRITTEN), class: 'right wide-only' },
        { title: 'Version', by: (r) => keyOf(join(r.path, 'system'), 'version'), class: 'right wide-only' },
      ]}
    >
      {#snippet children(site)}
        {const link = $derived(uplink(site))}
        {const system = $derived(join(site.path, 'system'))}
        <tr class={{ stale: site.stale }}>
          <th scope="row">
            <a
              class="name"
              style:margin-left="{sort.column ? 0 : (site.via?.length ?? 0) * 16}px"
              href={route.panel({ context: paths.includes(system) ? system : site.path })}
            >
              {sites.title(site)}
            </a>
          </th>
          <td>
            <span class="row">
              {#if site.stale}<Status word="unreachable" /><span class="muted">
                  for <Time at={site.stale} bare />
                </span>
              {:else if site.via?.length}<Status word="up" />{:else}<span class="muted">This node</span>{/if}
              {#if link}<a
                  class="link small"
                  href={route.panel({ context: link })}
                  aria-label="Details of the link to {sites.title(site)}"
                >
                  Details
                </a>{/if}
            </span>
          </td>
          <td class="right number">{site.devices}</td>
          <td class={['right number', { muted: !site.alerts }]}>{site.alerts}</td>
          {@render cell(site.stale ? undefined : link, 'lag')}{@render cell(link, 'bytes_in')}
          {@render cell(system, 'uptime')}{@render cell(system, 'disk_free')}
          {@render cell(site.stale ? undefined : system, WRITTEN)}{@render cell(system, 'version')}
        </tr>
      {/snippet}
    </SortedTable>
  </div>
</Loaded>

<style>
  .graph {
    display: flex;
    flex: 0 0 48%;
    min-height: 0;
    border-bottom: 1px solid var(--line);
  }
  .name:hover {
    color: var(--accent);
  }
</style>
