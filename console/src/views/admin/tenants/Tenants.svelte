<!-- The tenants with their usage. A tenant's own administrator sees one row. -->
<script lang="ts">
  import { PagedContexts } from '../../../api/paged.svelte';
  import { find } from '../../../api/tree';
  import { readingKey, stateKey } from '../../../format/order';
  import { base, title } from '../../../format/paths';
  import { plural } from '../../../format/words';
  import { openDialog, toastFailure } from '../../../state/overlays.svelte';
  import { route } from '../../../state/route.svelte';
  import { session } from '../../../state/session.svelte';
  import Empty from '../../../ui/Empty.svelte';
  import SearchField from '../../../ui/SearchField.svelte';
  import Loaded from '../../../ui/Loaded.svelte';
  import Menu, { type MenuItem } from '../../../ui/Menu.svelte';
  import Pager from '../../../ui/Pager.svelte';
  import SortedTable from '../../../ui/SortedTable.svelte';
  import Status from '../../../ui/Status.svelte';
  import { openSignOn } from '../../signin/providers';
  import ExportDialog from './ExportDialog.svelte';
  import MoveDialog from './MoveDialog.svelte';
  import ProbesDialog from './ProbesDialog.svelte';
  import RemoveDialog from './RemoveDialog.svelte';
  import Usage from './Usage.svelte';
  import UsersDialog from './UsersDialog.svelte';

  const QUOTAS = ['devices', 'events', 'storage'];

  let text = $state('');
  const listing = new PagedContexts(
    (query, signal) => find({ path: '/tenants', kind: 'tenant', text, ...query }, signal),
    5000,
  );
  const textOf = (path: string, name: string) => String(listing.get(path, name)?.value ?? '');

  function actions(path: string, name: string): MenuItem[] {
    const items: MenuItem[] = [
      {
        label: 'Open in the tree',
        icon: 'tree',
        run: () => route.go(route.to('tree', { path: textOf(path, 'home') })),
      },
      { label: 'Single sign-on…', icon: 'key', run: () => openSignOn(path).catch(toastFailure) },
    ];
    if (session.can(path, 'administer') && textOf(path, 'worker')) {
      const run = () => openDialog(MoveDialog, { path, name, textOf: (entry: string) => textOf(path, entry) });
      items.push({ label: 'Move to another worker', icon: 'tenant', run });
    }
    if (session.can(`${path}/users`, 'administer'))
      items.push({ label: 'Export data', icon: 'download', run: () => openDialog(ExportDialog, { path, name }) });
    if (session.can(path, 'administer'))
      items.push({ label: 'Remove', icon: 'remove', run: () => openDialog(RemoveDialog, { path, name }) });
    return items;
  }
</script>

{#if !session.tenant}
  <div class="bar">
    <SearchField
      main
      label="Filter tenants"
      placeholder="Filter {listing.page.value?.total ? plural(listing.page.value.total, 'tenant') : 'tenants'}"
      bind:value={text}
      oninput={() => listing.rewind()}
    />
    <a class="button" href={route.to('reports', { type: 'usage' })}>Usage</a>
    <Pager of={listing} padded={false} />
  </div>
{/if}
<Loaded from={listing.page}>
  {#snippet children({ children: tenants })}
    {#if tenants.length === 0}
      <Empty
        icon="tenant"
        title={text ? 'No tenants match' : 'No tenants yet'}
        text={text ? '' : 'Add one for each customer. They run on this node, or on the nodes mounted below /workers.'}
      />
    {:else}
      <div class="scroll">
        <SortedTable
          rows={tenants}
          key={(r) => r.path}
          {...listing.table}
          columns={[
            { title: 'Tenant', by: title },
            { title: 'State', by: (r) => stateKey(textOf(r.path, 'state')) },
            { title: 'Worker', by: (r) => textOf(r.path, 'worker') || session.nodeName },
            { title: 'Devices', by: (r) => readingKey(listing.get(r.path, 'devices')) },
            { title: 'Events a minute', by: (r) => readingKey(listing.get(r.path, 'events')) },
            { title: 'History', by: (r) => readingKey(listing.get(r.path, 'storage')) },
            { title: 'May connect to', by: (r) => textOf(r.path, 'allow') },
            { title: 'Actions' },
          ]}
        >
          {#snippet children(tenant)}
            {const path = $derived(tenant.path)}
            {const condition = $derived(textOf(path, 'state'))}
            <tr class={{ selected: path === route.params.context }}>
              <th scope="row">
                <a href={route.panel({ context: path })}>{title(tenant)}</a>
                {#if tenant.label}<span class="muted name">{base(path)}</span>{/if}
              </th>
              <td title={textOf(path, 'detail')}>
                {#if condition}<Status word={condition} />{/if}
              </td>
              <td>
                {condition && (textOf(path, 'worker') || session.nodeName)}
                {#if textOf(path, 'reserve_worker') === 'true'}<span class="muted">reserved</span>{/if}
              </td>
              {#each QUOTAS as name (name)}
                <td><Usage used={listing.get(path, name)} quota={listing.get(path, `max_${name}`)} /></td>
              {/each}
              <td class="fill mono">{condition && (textOf(path, 'allow') || 'nothing')}</td>
              <td>
                <div class="row">
                  <button class="button compact" onclick={() => openDialog(UsersDialog, { path, name: title(tenant) })}>
                    Users
                  </button>
                  <button
                    class="button compact"
                    disabled={!condition}
                    onclick={() => openDialog(ProbesDialog, { home: textOf(path, 'home'), name: title(tenant) })}
                  >
                    Probes
                  </button>
                  <a class="button compact" href={route.to('reports', { type: 'usage', tenants: base(path) })}>Usage</a>
                  <Menu label="Actions for {title(tenant)}" items={actions(path, title(tenant))} />
                </div>
              </td>
            </tr>
          {/snippet}
        </SortedTable>
      </div>
    {/if}
  {/snippet}
</Loaded>

<style>
  .name {
    margin-left: 4px;
    font-weight: 400;
  }
  /* The actions stay in view while a wide table scrolls. */
  .scroll td:last-child {
    position: sticky;
    right: 0;
    background: var(--surface);
  }
  .scroll tr:is(:hover, .selected) td:last-child {
    background: inherit;
  }
</style>
