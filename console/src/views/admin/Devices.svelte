<script lang="ts">
  import { Resource } from '../../api/resource.svelte';
  import { find } from '../../api/tree';
  import Health from '../../context/Health.svelte';
  import { title } from '../../format/paths';
  import { plural } from '../../format/words';
  import { openDialog } from '../../state/overlays.svelte';
  import { useSites } from '../../state/overview.svelte';
  import { route } from '../../state/route.svelte';
  import { session } from '../../state/session.svelte';
  import Empty from '../../ui/Empty.svelte';
  import Icon from '../../ui/Icon.svelte';
  import Loaded from '../../ui/Loaded.svelte';
  import Time from '../../ui/Time.svelte';
  import VirtualList from '../../ui/VirtualList.svelte';
  import DiscoverDialog from './DiscoverDialog.svelte';
  import ImportDialog from './ImportDialog.svelte';

  let { site }: { site: string } = $props();

  const sites = useSites();
  let text = $state('');
  let pages = $state(['']);
  const page = new Resource(
    (signal) => find({ kind: 'device', path: site, text, limit: 1000, after: pages.at(-1) }, signal),
    3000,
  );
</script>

<div class="bar">
  <label class="search grow">
    <Icon name="search" /><input
      class="input"
      type="search"
      data-search
      aria-label="Filter devices"
      placeholder="Filter {page.value?.total ? plural(page.value.total, 'device') : 'devices'}"
      bind:value={text}
      oninput={() => (pages = [''])}
    />
  </label>
  {#if page.value?.next || pages.length > 1}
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
        <div class="grid-row head">
          <span>Device</span><span>Status</span><span class="wide-only">Kind</span><span>Node</span><span
            class="wide-only"
          >
            Path
          </span><span class="right wide-only">Updated</span>
        </div>
        <VirtualList
          items={devices}
          key={(d) => d.path}
          label="Devices"
          selected={(d) => d.path === route.params.context}
          onopen={(d) => route.go(route.panel({ context: d.path }))}
        >
          {#snippet row(device)}
            {const root = $derived(sites.of(device.path)?.path ?? '/')}
            <div class={['grid-row', { stale: device.stale }]}>
              <span role="gridcell" class="clip name">{title(device)}</span>
              <span role="gridcell"><Health of={device} /></span>
              <span role="gridcell" class="soft clip wide-only">{device.kind}</span>
              <span role="gridcell" class="soft clip">{device.via?.at(-1) ?? session.nodeName}</span>
              <span role="gridcell" class="muted clip wide-only" title={device.path}>
                {root === '/' ? device.path : device.path.slice(root.length)}
              </span>
              <span role="gridcell" class="muted right wide-only"><Time at={device.newest} /></span>
            </div>
          {/snippet}
        </VirtualList>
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
