<!-- The tenants with their usage. A tenant's own administrator sees one row. -->
<script lang="ts">
  import { Readings } from '../../../api/readings.svelte';
  import { Resource } from '../../../api/resource.svelte';
  import { call, find } from '../../../api/tree';
  import { readingKey, stateKey } from '../../../format/order';
  import { base, title } from '../../../format/paths';
  import { plural } from '../../../format/words';
  import { openDialog } from '../../../state/overlays.svelte';
  import { route } from '../../../state/route.svelte';
  import { session } from '../../../state/session.svelte';
  import Confirm from '../../../ui/Confirm.svelte';
  import Empty from '../../../ui/Empty.svelte';
  import Icon from '../../../ui/Icon.svelte';
  import Loaded from '../../../ui/Loaded.svelte';
  import Menu, { type MenuItem } from '../../../ui/Menu.svelte';
  import { Sort } from '../../../ui/sort.svelte';
  import SortedTable from '../../../ui/SortedTable.svelte';
  import Status from '../../../ui/Status.svelte';
  import Usage from './Usage.svelte';
  import UsersDialog from './UsersDialog.svelte';

  const QUOTAS = ['devices', 'events', 'storage'];

  let text = $state('');
  const sort = new Sort();
  let pages = $state(['']);
  const page = new Resource(
    (signal) => find({ path: '/tenants', kind: 'tenant', text, limit: 100, after: pages.at(-1) }, signal),
    5000,
  );
  const readings = new Readings(() => page.value?.children.map((c) => c.path) ?? []);
  const textOf = (path: string, name: string) => String(readings.get(path, name)?.value ?? '');

  const remove = (path: string, name: string) =>
    openDialog(Confirm, {
      title: `Remove ${name}?`,
      text: 'Its users, devices, alerts, channels, dashboards and history are deleted. This cannot be undone.',
      submit: 'Remove tenant',
      run: () => call(`${path}:delete`, { texts: { name: base(path) } }),
    });

  function actions(path: string, name: string): MenuItem[] {
    const items: MenuItem[] = [
      {
        label: 'Open in the tree',
        icon: 'tree',
        run: () => route.go(route.to('tree', { path: textOf(path, 'home') })),
      },
    ];
    if (session.can(path, 'administer')) items.push({ label: 'Remove', icon: 'remove', run: () => remove(path, name) });
    return items;
  }
</script>

{#if !session.tenant}
  <div class="bar">
    <label class="search grow">
      <Icon name="search" /><input
        class="input"
        type="search"
        data-search
        aria-label="Filter tenants"
        placeholder="Filter {page.value?.total ? plural(page.value.total, 'tenant') : 'tenants'}"
        bind:value={text}
        oninput={() => (pages = [''])}
      />
    </label>
    {#if page.value?.next || pages.length > 1}
      <button class="button" disabled={pages.length === 1} onclick={() => pages.pop()}>Previous</button>
      <button class="button" disabled={!page.value?.next} onclick={() => pages.push(page.value?.next ?? '')}>
        Next
      </button>
    {/if}
  </div>
{/if}
<Loaded from={page}>
  {#snippet children({ children: tenants, next })}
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
          partial={Boolean(next) || pages.length > 1}
          {sort}
          columns={[
            { title: 'Tenant', by: title },
            { title: 'State', by: (r) => stateKey(textOf(r.path, 'state')) },
            { title: 'Worker', by: (r) => textOf(r.path, 'worker') || session.nodeName },
            { title: 'Devices', by: (r) => readingKey(readings.get(r.path, 'devices')) },
            { title: 'Events a minute', by: (r) => readingKey(readings.get(r.path, 'events')) },
            { title: 'History', by: (r) => readingKey(readings.get(r.path, 'storage')) },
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
              <td>{condition && (textOf(path, 'worker') || session.nodeName)}</td>
              {#each QUOTAS as name (name)}
                <td><Usage used={readings.get(path, name)} quota={readings.get(path, `max_${name}`)} /></td>
              {/each}
              <td class="fill mono">{condition && (textOf(path, 'allow') || 'nothing')}</td>
              <td>
                <div class="row">
                  <button class="button compact" onclick={() => openDialog(UsersDialog, { path, name: title(tenant) })}>
                    Users
                  </button>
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
  .scroll :global(:is(th, td):not(:last-child)) {
    padding-right: 20px;
  }
</style>
