<script lang="ts">
  import { untrack } from 'svelte';
  import { Resource } from '../../api/resource.svelte';
  import { find } from '../../api/tree';
  import type { Child } from '../../api/types';
  import Health from '../../context/Health.svelte';
  import { healthKey, timeKey } from '../../format/order';
  import { title } from '../../format/paths';
  import { plural } from '../../format/words';
  import { openDialog } from '../../state/overlays.svelte';
  import { useSites } from '../../state/overview.svelte';
  import { route } from '../../state/route.svelte';
  import { session } from '../../state/session.svelte';
  import Empty from '../../ui/Empty.svelte';
  import { Held } from '../../ui/held.svelte';
  import Icon from '../../ui/Icon.svelte';
  import SearchField from '../../ui/SearchField.svelte';
  import Loaded from '../../ui/Loaded.svelte';
  import { Sort, type Column } from '../../ui/sort.svelte';
  import SortHeaders from '../../ui/SortHeaders.svelte';
  import Time from '../../ui/Time.svelte';
  import VirtualList from '../../ui/VirtualList.svelte';
  import DiscoverDialog from '../devices/DiscoverDialog.svelte';
  import ImportDialog from '../devices/ImportDialog.svelte';

  let { site }: { site: string } = $props();

  const sites = useSites();
  let text = $state('');
  let pages = $state(['']);
  let pointed = $state(false);
  const sort = new Sort(() => {
    pointed = false;
    page.refresh();
  });

  /** One page, or all of them while the list is sorted. */
  const page = new Resource(async (signal) => {
    const query = { kind: 'device', path: site, text, limit: 1000 };
    const [after, all] = [pages.at(-1), untrack(() => sort.column)];
    const found = await find({ ...query, after: all ? '' : after }, signal);
    while (all && found.next) {
      const { children, next } = await find({ ...query, after: found.next }, signal);
      found.children.push(...children);
      found.next = next;
    }
    return { ...found, whole: !found.next && Boolean(all || !after) };
  }, 3000);

  const nodeOf = (device: Child) => sites.titleOf(device.via?.at(-1) ?? session.nodeName);
  function pathOf({ path }: Child): string {
    const root = sites.of(path)?.path ?? '/';
    return root === '/' ? path : path.slice(root.length);
  }
  const columns: Column<Child>[] = [
    { title: 'Device', by: title },
    { title: 'Status', by: healthKey },
    { title: 'Kind', by: (r) => r.kind, class: 'wide-only' },
    { title: 'Node', by: nodeOf },
    { title: 'Path', by: pathOf, class: 'wide-only' },
    { title: 'Updated', by: (r) => timeKey(r.newest), class: 'right wide-only' },
  ];
  const sorted = $derived(sort.apply(page.value?.children ?? [], columns));
  const present = $derived(new Set(sorted.map((device) => device.path)));
  const loading = $derived(Boolean(sort.column) && !page.value?.whole);
  const held = new Held(
    () => sorted,
    (device) => device.path,
    () => pointed,
  );
  // Another filter, site or page applies at once, even while the pointer rests on the list.
  const whole = $derived(page.value?.whole);
  $effect.pre(() => {
    void whole;
    pointed = false;
  });
</script>

<div class="bar">
  <SearchField
    main
    label="Filter devices"
    placeholder="Filter {page.value?.total ? plural(page.value.total, 'device') : 'devices'}"
    bind:value={text}
    oninput={() => (pages = [''])}
  />
  {#if !sort.column && page.value?.whole === false}
    <button class="button" disabled={pages.length === 1} onclick={() => pages.pop()}>Previous</button>
    <button class="button" disabled={!page.value?.next} onclick={() => pages.push(page.value?.next ?? '')}>Next</button>
  {/if}
  {#if !session.tenant}
    <button class="button" onclick={() => openDialog(DiscoverDialog, { site })}>
      <Icon name="discover" />Discover
    </button>
  {/if}
  <button class="button" onclick={() => openDialog(ImportDialog, { site })}><Icon name="upload" />Import</button>
</div>
<Loaded from={page}>
  {#snippet children({ children: devices })}
    {#if devices.length === 0}
      <Empty
        icon="device"
        title={text ? 'No devices match' : 'No devices yet'}
        text={text ? '' : 'Add one by hand, discover what answers in a subnet, or import a spreadsheet.'}
      />
    {:else}
      <div class="view devices">
        <div role="table" aria-label="Columns">
          <div class="grid-row head" role="row"><SortHeaders {columns} {sort} grid /></div>
        </div>
        <VirtualList
          items={held.rows}
          bind:pointed
          key={(d) => d.path}
          label="Devices"
          selected={(d) => d.path === route.params.context}
          onopen={(d) => route.go(route.panel({ context: d.path }))}
        >
          {#snippet row(device)}
            {#if present.has(device.path)}
              <div class={['grid-row', { stale: device.stale }]}>
                <span role="gridcell" class="clip name">{title(device)}</span>
                <span role="gridcell"><Health of={device} /></span>
                <span role="gridcell" class="soft clip wide-only">{device.kind}</span>
                <span role="gridcell" class="soft clip">{nodeOf(device)}</span>
                <span role="gridcell" class="muted clip wide-only" title={device.path}>
                  {pathOf(device)}
                </span>
                <span role="gridcell" class="muted right wide-only"><Time at={device.newest} /></span>
              </div>
            {:else}<div class="grid-row"><span role="gridcell" class="muted">No longer listed</span></div>{/if}
          {/snippet}
        </VirtualList>
        {#if loading}<p class="partly-sorted" role="status">
            Only these {devices.length} devices are sorted until the rest have loaded.
          </p>{/if}
      </div>
    {/if}
  {/snippet}
</Loaded>

<style>
  .devices {
    --columns: minmax(0, 3fr) 132px 96px minmax(0, 1.5fr) minmax(0, 3fr) 96px;
  }
  .name {
    font-weight: 500;
  }
  @media (max-width: 760px) {
    .devices {
      --columns: minmax(0, 2fr) 120px minmax(0, 1fr);
    }
  }
</style>
