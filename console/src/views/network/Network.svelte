<script lang="ts">
  import { describe } from '../../api/tree';
  import { join } from '../../format/paths';
  import CallDialog from '../../forms/CallDialog.svelte';
  import SitePicker from '../../forms/SitePicker.svelte';
  import { openDialog, toastFailure } from '../../state/overlays.svelte';
  import { useSites } from '../../state/overview.svelte';
  import { route } from '../../state/route.svelte';
  import { session } from '../../state/session.svelte';
  import Icon from '../../ui/Icon.svelte';
  import { onDemand } from '../../ui/onDemand';
  import Tabs from '../../ui/Tabs.svelte';
  import Collection from '../admin/Collection.svelte';
  import Report from '../admin/Report.svelte';
  import { add, type CollectionSpec } from '../admin/sections';
  import Addresses from './Addresses.svelte';
  import Approvals from './Approvals.svelte';
  import Certificates from './Certificates.svelte';
  import InviteMany from './InviteMany.svelte';
  import Nodes from './Nodes.svelte';
  import { mayAddProbe } from './probes';
  import ProbeWizard from './ProbeWizard.svelte';

  const SiteNetwork = onDemand(() => import('./map/SiteNetwork.svelte'));

  const COLLECTIONS: Record<string, CollectionSpec> = {
    links: {
      folder: '/links',
      noun: 'link',
      icon: 'link',
      columns: ['state', 'since', 'role', 'transport', 'lag', 'skew', 'bytes_per_day', 'detail'],
      empty: 'A link connects this node to a probe below it or to a node above it. Add a probe to make one.',
    },
    exports: {
      folder: '/exports',
      noun: 'export',
      icon: 'upload',
      kinds: ['export'],
      columns: ['links', 'paths', 'right', 'related', 'secrets'],
      preset: { related: true },
      empty: 'An export says what a node above may see and do here. Open one to preview exactly that.',
    },
    mounts: {
      folder: '/mounts',
      noun: 'mount',
      icon: 'download',
      kinds: ['mount'],
      columns: ['state', 'path', 'link', 'contexts', 'interval', 'detail'],
      empty: 'A mount places the tree of a node below into this one.',
    },
  };

  const sites = useSites();
  const admin = $derived(session.can('/links', 'administer'));
  const tabs = $derived([
    { id: 'nodes', label: 'Nodes' },
    { id: 'map', label: 'Map and ports' },
    ...Object.entries(COLLECTIONS)
      .filter(([, c]) => session.can(c.folder, 'view'))
      .map(([id]) => ({ id, label: id.replace(/^./, (c) => c.toUpperCase()) })),
    ...(admin
      ? [
          { id: 'invitations', label: 'Invitations' },
          { id: 'approvals', label: 'Approvals' },
          { id: 'addresses', label: 'Addresses' },
          { id: 'moves', label: 'Moves' },
          { id: 'certificates', label: 'Certificates' },
        ]
      : []),
  ]);
  const section = $derived(tabs.find((t) => t.id === route.params.section)?.id ?? 'nodes');
  const site = $derived(route.params.site ?? '/');
  const collection = $derived(COLLECTIONS[section]);

  async function joinUpwards() {
    const context = await describe('/links');
    const fn = context.functions.find((f) => f.name === 'join');
    if (fn) openDialog(CallDialog, { context, fn });
  }
</script>

<div class="view">
  <div class="bar">
    <h1 class="grow">Network</h1>
    {#if collection}<SitePicker
        bind:site={() => site, (path) => route.replace(route.with({ site: path }))}
        label="Node"
        inline
      />{/if}
    {#if admin && collection?.kinds && site === '/'}<button class="button" onclick={() => add(collection)}>
        Add {collection.noun}
      </button>{/if}
    {#if admin}
      <button
        class="button wide-only"
        title="Redeem an invitation from a node above"
        onclick={() => joinUpwards().catch(toastFailure)}
      >
        Join a network
      </button>
    {/if}
    {#if section === 'invitations' || section === 'approvals'}
      <button class="button" onclick={() => openDialog(InviteMany, {})}>Invite many probes</button>
    {/if}
    {#if mayAddProbe(sites.remote.map((one) => one.path))}
      <button class="button primary" onclick={() => openDialog(ProbeWizard, {})}><Icon name="add" />Add a probe</button>
    {/if}
  </div>
  <Tabs
    label="Network"
    {tabs}
    current={section}
    link={(id) => route.to('network', { section: id, site: route.params.site })}
  />
  {#if collection}
    {#key section}<Collection spec={collection} folder={join(site, collection.folder)} />{/key}
  {:else if section === 'map'}
    <SiteNetwork />
  {:else if section === 'invitations'}
    <Report
      address="/links:invitations"
      result="invitations"
      only={['link', 'state', 'role', 'by', 'until', 'peer', 'used', 'uses', 'approval']}
      empty="No invitations were made at this node."
      action={{
        label: 'Withdraw',
        address: '/links:withdraw',
        texts: (row) => (row.state === 'open' ? { name: row.link ?? '' } : undefined),
      }}
    />
  {:else if section === 'approvals'}
    <Approvals />
  {:else if section === 'addresses'}
    <Addresses />
  {:else if section === 'moves'}
    <Report
      address="/links:moves"
      result="moves"
      every={2000}
      empty="No site is moving. Open a site in the tree, and choose Move below a region."
      action={{
        label: 'Cancel move',
        address: '/links:cancel_move',
        texts: (row) => (row.state === 'finishing' ? undefined : { path: row.path ?? '' }),
      }}
    />
  {:else if section === 'certificates'}
    <Certificates />
  {:else}
    <Nodes />
  {/if}
</div>

<style>
  .bar {
    padding-bottom: 0;
    border: 0;
  }
</style>
