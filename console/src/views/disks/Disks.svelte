<!-- The disks of all devices and sites. The one that will be full first is at the top. -->
<script lang="ts">
  import { send } from '../../api/http';
  import { Resource } from '../../api/resource.svelte';
  import Pager from '../../device/Pager.svelte';
  import { title } from '../../format/paths';
  import { DAY, SECOND } from '../../format/time';
  import { quantity } from '../../format/values';
  import { plural } from '../../format/words';
  import { dateText, USED } from '../../history/forecast';
  import HistoryDialog from '../../history/HistoryDialog.svelte';
  import { clock } from '../../state/clock.svelte';
  import { openDialog } from '../../state/overlays.svelte';
  import { useSites } from '../../state/overview.svelte';
  import { route } from '../../state/route.svelte';
  import { session } from '../../state/session.svelte';
  import Empty from '../../ui/Empty.svelte';
  import Icon from '../../ui/Icon.svelte';
  import Loaded from '../../ui/Loaded.svelte';
  import SearchField from '../../ui/SearchField.svelte';
  import { Sort } from '../../ui/sort.svelte';
  import SortedTable from '../../ui/SortedTable.svelte';
  import Status from '../../ui/Status.svelte';
  import DiskAlertDialog from './DiskAlertDialog.svelte';

  interface Disk {
    path: string;
    name: string;
    site: string;
    device: string;
    device_label?: string;
    current: boolean;
    used_percent?: number;
    size_bytes?: number;
    days_until_full?: number;
    provisional?: boolean;
  }

  const PAGE = 100;
  const sites = useSites();
  let text = $state('');
  let first = $state(0);
  const sort = new Sort(() => (first = 0));
  const listed = new Resource(async (signal) => {
    const answer = await send('GET', 'v1/disks', { query: { limit: 0 }, signal });
    return (await answer.json()) as { disks: Disk[]; not_current: number; not_forecast: number };
  }, 15 * SECOND);

  const deviceOf = (disk: Disk) => title({ path: disk.device, label: disk.device_label });
  const siteOf = (disk: Disk) => sites.titleOf(disk.site);
  const manySites = $derived(new Set(listed.value?.disks.map((disk) => disk.site)).size > 1);
  const rows = $derived.by(() => {
    const words = text.toLowerCase().split(/\s+/);
    const about = (disk: Disk) => `${deviceOf(disk)} ${disk.name} ${siteOf(disk)}`.toLowerCase();
    return listed.value?.disks.filter((disk) => words.every((word) => about(disk).includes(word))) ?? [];
  });
  const definition = $derived(`${session.tenant?.path ?? ''}/alerts/disk-full-soon`);
  const chart = ({ path }: Disk) => openDialog(HistoryDialog, { path, name: USED, type: 'float64', last: 30 * DAY });
</script>

<div class="view">
  <header class="bar">
    <h1 class="grow">Disks</h1>
    <SearchField main label="Find a disk" placeholder="Find a disk" bind:value={text} grow={false} />
    {#if session.can(definition, 'configure')}
      <button class="button" onclick={() => openDialog(DiskAlertDialog, { path: definition })}>
        <Icon name="alerts" />Alert before a disk is full
      </button>
    {/if}
  </header>
  <Loaded from={listed}>
    {#snippet children({ disks, not_current, not_forecast })}
      {#if not_current || not_forecast}
        <p class="hint pad" role="status">
          {#if not_current}No current reading of {plural(not_current, 'disk')}, which may be full sooner.{/if}
          {#if not_forecast}Left out: {plural(not_forecast, 'device')} at sites whose release cannot forecast.{/if}
        </p>
      {/if}
      {#if disks.length}
        <div class="scroll">
          <SortedTable
            label="Disks"
            {rows}
            key={(disk) => disk.path}
            {sort}
            {first}
            limit={PAGE}
            empty="No disk matches"
            columns={[
              { title: 'Device', by: deviceOf },
              { title: 'Disk', by: (disk) => disk.name },
              ...(manySites ? [{ title: 'Site', by: siteOf, class: 'wide-only' }] : []),
              { title: 'Size', by: (disk) => disk.size_bytes, class: 'right wide-only' },
              { title: 'Used', by: (disk) => disk.used_percent, class: 'right' },
              { title: 'Days until full', by: (disk) => disk.days_until_full, class: 'right' },
              { title: 'Full around', by: (disk) => disk.days_until_full, class: 'wide-only' },
            ]}
          >
            {#snippet children(disk)}
              {const { size_bytes: size, used_percent: used, days_until_full: days } = $derived(disk)}
              <tr class={{ stale: !disk.current }}>
                <td class="name"><a href={route.panel({ context: disk.device })}><bdi>{deviceOf(disk)}</bdi></a></td>
                <td class="name">
                  <button class="link" aria-haspopup="dialog" title="Chart its history" onclick={() => chart(disk)}>
                    <bdi>{disk.name}</bdi>
                  </button>
                </td>
                {#if manySites}<td class="wide-only">{siteOf(disk)}</td>{/if}
                <td class="right number wide-only">{size === undefined ? '–' : quantity(size, 'B')}</td>
                <td class="right number">{used === undefined ? '–' : quantity(used, '%')}</td>
                <td class="right number">
                  {#if !disk.current}<Status word="unknown" />{:else}{days ?? '–'}{/if}
                  {#if disk.provisional}<span class="badge">Provisional</span>{/if}
                </td>
                <td class="muted wide-only">{days === undefined ? '' : dateText(days, clock.read())}</td>
              </tr>
            {/snippet}
          </SortedTable>
          <Pager bind:first size={PAGE} total={rows.length} />
          <p class="hint pad">
            A disk has a forecast once it has three days of history and fills steadily. For its first 12 days, that may
            be a log that has not been rotated yet.
          </p>
        </div>
      {:else}
        <Empty
          icon="devices"
          title="No disks yet"
          text="Add a host, by its exporter or by SNMP, and its disks appear here."
        />
      {/if}
    {/snippet}
  </Loaded>
</div>

<style>
  .name {
    white-space: normal;
    overflow-wrap: anywhere;
  }
  .name > * {
    display: inline-block;
    min-width: 24px;
    padding-block: 3px;
    text-align: left;
  }
  a:hover {
    text-decoration: underline;
  }
</style>
