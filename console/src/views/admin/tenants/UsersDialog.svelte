<script lang="ts">
  import { Action, Resource } from '../../../api/resource.svelte';
  import { ask, call, records } from '../../../api/tree';
  import { caption } from '../../../format/words';
  import Dialog from '../../../ui/Dialog.svelte';
  import Loaded from '../../../ui/Loaded.svelte';
  import SortedTable from '../../../ui/SortedTable.svelte';
  import Credentials, { generate, type Login } from './Credentials.svelte';

  let { path, name, close }: { path: string; name: string; close: () => void } = $props();

  const action = new Action();
  const users = new Resource(async (signal) => records((await ask(`${path}/users:list`, {}, signal)).users));

  let added = $state('');
  let right = $state('operate');
  let login = $state<Login>();
  /** The user whose removal waits for a second click. */
  let doomed = $state('');

  async function add() {
    login = await generate(path, 'add', { name: added, right });
    added = '';
  }

  const reset = (user: string) =>
    action.run(async () => (login = await generate(path, 'reset_password', { name: user })));

  function remove(user: string) {
    if (doomed === user) void action.run(() => call(`${path}/users:remove`, { texts: { name: user } }));
    doomed = doomed === user ? '' : user;
  }
</script>

<Dialog help="kind/tenant-users" title="Users of {name}" submit="Add user" onsubmit={add} {action} {close}>
  <Loaded from={users}>
    {#snippet children(all)}
      <SortedTable
        rows={all}
        key={(r) => r.user}
        columns={[
          { title: 'User', by: (r) => r.user },
          { title: 'Right', by: (r) => (r.enabled === 'true' ? r.right : 'disabled') },
          { title: 'Password' },
          { title: 'Removal' },
        ]}
      >
        {#snippet children(row)}
          {const user = $derived(row.user ?? '')}
          <tr>
            <th scope="row" class="fill">{user}</th>
            <td>{row.enabled === 'true' ? caption(row.right ?? '') : 'Disabled'}</td>
            <td><button type="button" class="button compact" onclick={() => reset(user)}>New password</button></td>
            <td>
              <button
                type="button"
                class={['button compact', { danger: doomed === user }]}
                onclick={() => remove(user)}
              >
                {doomed === user ? 'Confirm' : 'Remove'}
              </button>
            </td>
          </tr>
        {/snippet}
      </SortedTable>
    {/snippet}
  </Loaded>
  {#if login}<Credentials {login} />{/if}
  <div class="columns">
    <label class="field">
      <span>New user</span><input class="input mono" required autocapitalize="off" bind:value={added} />
    </label>
    <div class="field">
      <label for="tenant-right">Access</label>
      <select id="tenant-right" class="input" bind:value={right}>
        <option value="view">Viewer</option>
        <option value="operate">Operator</option>
        <option value="administer">Administrator</option>
      </select>
    </div>
  </div>
</Dialog>
