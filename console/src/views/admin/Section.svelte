<!-- A view that sections.ts describes: its heading, its node, its buttons and its contents. -->
<script lang="ts">
  import Changes from '../../changes/Changes.svelte';
  import { join } from '../../format/paths';
  import SitePicker from '../../forms/SitePicker.svelte';
  import { useSites } from '../../state/overview.svelte';
  import { route } from '../../state/route.svelte';
  import { session } from '../../state/session.svelte';
  import Empty from '../../ui/Empty.svelte';
  import Icon from '../../ui/Icon.svelte';
  import BuiltIn from '../alerts/BuiltIn.svelte';
  import Assignments from '../fleet/Assignments.svelte';
  import Inventory from '../fleet/Inventory.svelte';
  import Upgrade from '../fleet/Upgrade.svelte';
  import Addresses from '../network/Addresses.svelte';
  import Approvals from '../network/Approvals.svelte';
  import Certificates from '../network/Certificates.svelte';
  import Nodes from '../network/Nodes.svelte';
  import SignInSettings from '../signin/SignInSettings.svelte';
  import Account from './Account.svelte';
  import Audit from './Audit.svelte';
  import Backup from './Backup.svelte';
  import { buttonsOf } from './buttons';
  import Cluster from './Cluster.svelte';
  import Collection from './Collection.svelte';
  import Displays from './Displays.svelte';
  import Leavers from './Leavers.svelte';
  import Report from './Report.svelte';
  import Requests from './Requests.svelte';
  import { isOffered, SECTIONS, type CollectionSpec, type SectionId } from './sections';
  import Tenants from './tenants/Tenants.svelte';
  import Tunnels from './tunnels/Tunnels.svelte';

  const TOKENS: CollectionSpec = {
    folder: '/users',
    noun: 'token',
    icon: 'key',
    columns: ['expires', 'used', 'used_from', 'paused', 'allow_tunnels', 'scope'],
    empty: 'Scripts and integrations sign in with a token instead of a password.',
  };

  const sites = useSites();
  const remote = $derived(sites.remote.map((one) => one.path));
  // The frame replaces this component when the address leaves the sections.
  const id = $derived(Object.hasOwn(SECTIONS, route.view) ? (route.view as SectionId) : 'account');
  const section = $derived(SECTIONS[id]);
  const site = $derived.by(() => {
    if (!section.remote || !section.needs) return '/';
    if (session.tenant) return session.tenant.home;
    const [path, right] = section.needs;
    const first = path ? sites.all.find((one) => session.can(join(one.path, path), right))?.path : '/';
    return route.params.site ?? first ?? '/';
  });
</script>

<div class="view">
  {#if !isOffered(id, remote)}
    {#if sites.value}<Empty icon="lock" title="You do not have access to this section" />{/if}
  {:else}
    <header class="bar">
      <div class="grow title">
        <h1>{section.title}</h1>
        <p class="muted">{section.about}</p>
      </div>
      {#if section.remote && remote.length && !session.tenant}
        <SitePicker
          bind:site={() => site, (path) => route.replace(route.to(id, { site: path }))}
          label="Node"
          root={id === 'removed' ? 'All nodes' : undefined}
          inline
        />
      {/if}
      {#each buttonsOf(id, site, remote) as { label, adds, run } (label)}
        <button class={['button', { primary: adds }]} onclick={run}>
          {#if adds}<Icon name="add" />{/if}{label}
        </button>
      {/each}
    </header>
    {#key id + site}
      {#if id === 'assignments'}<Assignments />
      {:else if section.collection}
        <Collection spec={section.collection} folder={join(site, section.collection.folder)} />
      {:else if id === 'built-in'}<BuiltIn folder={join(site, 'alerts')} />
      {:else if id === 'removed'}
        <div class="scroll pad">
          <Changes
            query={{ path: site, removed: true }}
            only={({ path }) => path.includes('/devices/')}
            empty="There is no removed device to restore."
          />
        </div>
      {:else if id === 'displays'}<Displays />
      {:else if id === 'network'}<Nodes />
      {:else if id === 'fleet'}<Inventory />
      {:else if id === 'invitations'}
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
      {:else if id === 'approvals'}<Approvals />
      {:else if id === 'moves'}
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
      {:else if id === 'addresses'}<Addresses />
      {:else if id === 'certificates'}<Certificates />
      {:else if id === 'upgrade'}<Upgrade />
      {:else if id === 'sign-in'}<SignInSettings />
      {:else if id === 'tokens'}<Collection spec={TOKENS} folder="/users" kind="token" />
      {:else if id === 'leavers'}<Leavers />
      {:else if id === 'audit'}<Audit />
      {:else if id === 'backup'}<Backup />
      {:else if id === 'health'}
        <Report address="{join(site, 'system')}:doctor" result="checks" empty="The node ran no checks." />
      {:else if id === 'tenants'}<Tenants />
      {:else if id === 'sessions'}
        <Report
          address="/system:sessions"
          result="sessions"
          only={['user', 'kind', 'from', 'since', 'used', 'expires']}
          empty="Nobody is signed in."
          action={{
            label: 'End',
            address: '/system:end_session',
            texts: (row) => (row.kind === 'session' ? { id: row.id ?? '' } : undefined),
          }}
        />
      {:else if id === 'tunnels'}<Tunnels />
      {:else if id === 'cluster'}<Cluster />
      {:else if id === 'requests'}<Requests />
      {:else}<Account />{/if}
    {/key}
  {/if}
</div>

<style>
  header {
    padding-block: 12px;
  }
  .title {
    min-width: 240px;
  }
</style>
