<script lang="ts">
  import { join } from '../../format/paths';
  import SitePicker from '../../forms/SitePicker.svelte';
  import { openDialog } from '../../state/overlays.svelte';
  import { useSites } from '../../state/overview.svelte';
  import { route } from '../../state/route.svelte';
  import { session } from '../../state/session.svelte';
  import Empty from '../../ui/Empty.svelte';
  import Icon from '../../ui/Icon.svelte';
  import { addProvider } from '../signin/providers';
  import SignInSettings from '../signin/SignInSettings.svelte';
  import Account from './Account.svelte';
  import Audit from './Audit.svelte';
  import Backup from './Backup.svelte';
  import Cluster from './Cluster.svelte';
  import Collection from './Collection.svelte';
  import Devices from './Devices.svelte';
  import DisplayDialog from './DisplayDialog.svelte';
  import Displays from './Displays.svelte';
  import Report from './Report.svelte';
  import Requests from './Requests.svelte';
  import { add, addDevice, offeredSections, type CollectionSpec } from './sections';
  import TenantDialog from './tenants/TenantDialog.svelte';
  import Tenants from './tenants/Tenants.svelte';
  import TokenDialog from './TokenDialog.svelte';
  import Tunnels from './tunnels/Tunnels.svelte';
  import UserDialog from './UserDialog.svelte';

  const TOKENS: CollectionSpec = {
    folder: '/users',
    noun: 'token',
    icon: 'key',
    columns: ['expires', 'used', 'used_from', 'allow_tunnels', 'scope'],
    empty: 'Scripts and integrations sign in with a token instead of a password.',
  };

  const sites = useSites();
  const sections = $derived(offeredSections(sites.remote.map((s) => s.path)));
  const section = $derived(sections.find((s) => s.id === (route.params.section ?? sections[0]?.id)));
  const site = $derived.by(() => {
    const { remote, needs } = section ?? {};
    if (!remote || !needs) return '/';
    if (session.tenant) return session.tenant.home;
    return route.params.site ?? sites.all.find((s) => session.can(join(s.path, needs[0]), needs[1]))?.path ?? '/';
  });

  const adding = $derived.by(() => {
    const collection = section?.collection;
    if (section?.id === 'devices') return { noun: 'device', run: () => addDevice(site) };
    if (section?.id === 'users') return { noun: 'user', run: () => openDialog(UserDialog, {}) };
    if (section?.id === 'sign-in') return { noun: 'provider', run: addProvider };
    if (section?.id === 'tenants' && !session.tenant)
      return { noun: 'tenant', run: () => openDialog(TenantDialog, {}) };
    if (section?.id === 'tokens') return { noun: 'token', run: () => openDialog(TokenDialog, {}) };
    if (section?.id === 'displays') return { noun: 'display', run: () => openDialog(DisplayDialog, {}) };
    if (collection) return { noun: collection.noun, run: () => add(collection, site) };
  });
</script>

<div class="admin">
  <nav aria-label="Admin sections">
    {#each Map.groupBy(sections, (s) => s.group) as [group, members] (group)}
      <h3 class="wide-only">{group}</h3>
      {#each members as one (one.id)}
        <a
          class="row"
          href={route.to('admin', { section: one.id, site: route.params.site })}
          aria-current={one === section ? 'page' : undefined}
        >
          <Icon name={one.icon} size={14} />{one.title}
        </a>
      {/each}
    {/each}
  </nav>
  <div class="view">
    {#if !section}
      <Empty icon="lock" title="You do not have access to this section" />
    {:else}
      <header class="bar">
        <div class="grow title">
          <h1>{section.title}</h1>
          <p class="muted">{section.about}</p>
        </div>
        {#if section.remote && sites.remote.length && !session.tenant}
          <SitePicker
            bind:site={() => site, (path) => route.replace(route.to('admin', { section: section.id, site: path }))}
            label="Node"
            root={section.id === 'devices' ? 'All nodes' : undefined}
            inline
          />
        {/if}
        {#if adding}<button class="button primary" onclick={adding.run}>
            <Icon name="add" />Add {adding.noun}
          </button>{/if}
      </header>
      {#key section.id + site}
        {#if section.collection}<Collection spec={section.collection} folder={join(site, section.collection.folder)} />
        {:else if section.id === 'devices'}<Devices {site} />
        {:else if section.id === 'tokens'}<Collection spec={TOKENS} folder="/users" kind="token" />
        {:else if section.id === 'displays'}<Displays />
        {:else if section.id === 'sign-in'}<SignInSettings />
        {:else if section.id === 'sessions'}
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
        {:else if section.id === 'tenants'}<Tenants />
        {:else if section.id === 'tunnels'}<Tunnels />
        {:else if section.id === 'audit'}<Audit />
        {:else if section.id === 'health'}<Report
            address="{join(site, 'system')}:doctor"
            result="checks"
            empty="The node ran no checks."
          />
        {:else if section.id === 'backup'}<Backup />
        {:else if section.id === 'cluster'}<Cluster />
        {:else if section.id === 'requests'}<Requests />
        {:else}<Account />{/if}
      {/key}
    {/if}
  </div>
</div>

<style>
  .admin {
    display: flex;
    flex: 1;
    min-width: 0;
    min-height: 0;
    background: var(--surface);
  }
  nav {
    flex: none;
    width: 196px;
    overflow: auto;
    padding: 0 8px 16px;
    border-right: 1px solid var(--line);
  }
  h3 {
    padding: 14px 8px 2px;
    color: var(--text-3);
    font-weight: 500;
  }
  a {
    flex: none;
    height: 30px;
    padding: 0 8px;
    border-radius: var(--radius);
    color: var(--text-2);
    white-space: nowrap;
  }
  a:hover {
    background: var(--hover);
  }
  a[aria-current] {
    background: var(--accent-soft);
    color: var(--accent);
    font-weight: 500;
  }
  header {
    padding-block: 14px;
  }
  .title {
    min-width: 240px;
  }
  @media (max-width: 760px) {
    .admin {
      flex-direction: column;
    }
    nav {
      display: flex;
      width: auto;
      padding: 8px;
      border-right: 0;
      border-bottom: 1px solid var(--line);
    }
  }
</style>
