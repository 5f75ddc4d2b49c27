<!-- The probes of a tenant: their state, invitations and removal. -->
<script lang="ts">
  import { PagedContexts } from '../../../api/paged.svelte';
  import { Action } from '../../../api/resource.svelte';
  import { byName, call, create, find } from '../../../api/tree';
  import { base, slug, title } from '../../../format/paths';
  import { session } from '../../../state/session.svelte';
  import Copy from '../../../ui/Copy.svelte';
  import Dialog from '../../../ui/Dialog.svelte';
  import Loaded from '../../../ui/Loaded.svelte';
  import SortedTable from '../../../ui/SortedTable.svelte';
  import Status from '../../../ui/Status.svelte';
  import Time from '../../../ui/Time.svelte';
  import { addDevice } from '../sections';

  let { home, name, close }: { home: string; name: string; close: () => void } = $props();

  const action = new Action();
  const probes = new PagedContexts(
    (query, signal) => find({ path: home, kind: 'tenant-probe', ...query }, signal),
    2000,
  );
  const textOf = (path: string, name: string) => String(probes.get(path, name)?.value ?? '');
  /** The last state is not the present one while the tenant's worker is unreachable. */
  const stateOf = (path: string) => (probes.get(path, 'state')?.quality === 'good' ? textOf(path, 'state') : 'unknown');
  const manages = $derived(session.can(`${home}/probes`, 'administer'));

  let label = $state('');
  let invitation = $state<{ probe: string; token: string; expires: string }>();
  /** The probe whose removal waits for a second click. */
  let doomed = $state('');

  async function invite(path: string) {
    const { token, expires } = byName((await call(`${path}:invite`, { texts: { expires: '1h' } })).results);
    invitation = { probe: path, token: String(token), expires: String(expires) };
  }

  async function add() {
    const path = `${home}/probes/${slug(label).replace(/[^a-z0-9]+/g, '-')}`;
    await create(path, 'tenant-probe', label, { values: {}, texts: {} });
    label = '';
    await invite(path);
  }

  function remove(path: string) {
    if (doomed === path) void action.run(() => call(`${path}:delete`));
    if (doomed === invitation?.probe) invitation = undefined;
    doomed = doomed === path ? '' : path;
  }

  function addDeviceAt(path: string) {
    addDevice(`${home}/sites/${base(path)}`);
    close();
  }
</script>

<Dialog title="Probes of {name}" submit="Invite probe" onsubmit={manages ? add : undefined} {action} wide {close}>
  <p class="soft">
    A probe is a node at a site of {name}. It connects out, so the site’s firewall needs no open port.
  </p>
  <Loaded from={probes.page}>
    {#snippet children({ children: all })}
      {#if all.length}
        <SortedTable
          rows={all}
          key={(r) => r.path}
          columns={[
            { title: 'Probe', by: title },
            { title: 'State', by: (r) => stateOf(r.path) },
            { title: 'Detail' },
            { title: 'Actions' },
          ]}
        >
          {#snippet children(probe)}
            {const path = $derived(probe.path)}
            <tr>
              <th scope="row">{title(probe)}</th>
              <td><Status word={stateOf(path)} /></td>
              <td class="fill" title={textOf(path, 'detail')}>{textOf(path, 'detail')}</td>
              <td>
                {#if manages}
                  <div class="row">
                    {#if stateOf(path) === 'up'}
                      <button type="button" class="button compact" onclick={() => addDeviceAt(path)}>Add device</button>
                    {:else}
                      <button type="button" class="button compact" onclick={() => action.run(() => invite(path))}>
                        New invitation
                      </button>
                    {/if}
                    <button
                      type="button"
                      class={['button compact', { danger: doomed === path }]}
                      onclick={() => remove(path)}
                    >
                      {doomed === path ? 'Confirm' : 'Remove'}
                    </button>
                  </div>
                {/if}
              </td>
            </tr>
          {/snippet}
        </SortedTable>
      {/if}
    {/snippet}
  </Loaded>
  {#if invitation}
    <div class="field">
      <span>Run this on the node that is to be {base(invitation.probe)}</span>
      <Copy label="join command" text="banyan join {invitation.token} --right configure --secrets" />
      <p class="hint">The invitation works once and expires <Time at={invitation.expires} />. It is not shown again.</p>
    </div>
  {/if}
  {#if manages}
    <label class="field">
      <span>New probe</span><input class="input" required placeholder="e.g. Water plant" bind:value={label} />
    </label>
  {/if}
</Dialog>
