<!-- The probes of a tenant: their state, invitations and removal. -->
<script lang="ts">
  import { PagedContexts } from '../../../api/paged.svelte';
  import { Action } from '../../../api/resource.svelte';
  import { byName, call, create, find } from '../../../api/tree';
  import { base, slug, title } from '../../../format/paths';
  import { session } from '../../../state/session.svelte';
  import Dialog from '../../../ui/Dialog.svelte';
  import Loaded from '../../../ui/Loaded.svelte';
  import SortedTable from '../../../ui/SortedTable.svelte';
  import Status from '../../../ui/Status.svelte';
  import ProbeCommand from '../../network/ProbeCommand.svelte';
  import { renewCommand, setupCommand } from '../../network/probes';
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
  let invitation = $state<{ probe: string; caption: string; command: string; expires: string }>();
  /** The probe whose removal waits for a second click. */
  let doomed = $state('');

  async function invite(probe: { path: string; label?: string }) {
    const joined = !['', 'invited', 'unlinked'].includes(textOf(probe.path, 'state'));
    const { token, expires } = byName((await call(`${probe.path}:invite`, { texts: { expires: '1h' } })).results);
    const [caption, command] = joined
      ? [`Run this on the machine of ${title(probe)} to renew its link.`, renewCommand(String(token))]
      : [
          `Run this at ${title(probe)}, with the banyan package installed. It starts the service and links it.`,
          setupCommand(String(token), base(probe.path), title(probe), { right: 'configure', secrets: true }),
        ];
    invitation = { probe: probe.path, caption, command, expires: String(expires) };
  }

  async function add() {
    const path = `${home}/probes/${slug(label).replace(/[^a-z0-9]+/g, '-')}`;
    const probe = { path, label };
    await create(path, 'tenant-probe', label, { values: {}, texts: {} });
    label = '';
    await invite(probe);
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

<Dialog
  help="kind/tenant-probe"
  title="Probes of {name}"
  submit="Invite probe"
  onsubmit={manages && !invitation ? add : undefined}
  {action}
  wide
  {close}
>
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
            { title: 'Actions' },
          ]}
        >
          {#snippet children(probe)}
            {const path = $derived(probe.path)}
            <tr>
              <th scope="row"><bdi>{title(probe)}</bdi></th>
              <td class="state">
                <Status word={stateOf(path)} />
                <span class="muted">{textOf(path, 'detail')}</span>
              </td>
              <td>
                {#if manages}
                  <div class="row actions">
                    {#if stateOf(path) === 'up'}
                      <button type="button" class="button compact" onclick={() => addDeviceAt(path)}>Add device</button>
                    {:else}
                      <button type="button" class="button compact" onclick={() => action.run(() => invite(probe))}>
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
    <ProbeCommand caption={invitation.caption} command={invitation.command} expires={invitation.expires} />
  {:else if manages}
    <label class="field">
      <span>New probe</span><input class="input" required placeholder="e.g. Water plant" bind:value={label} />
    </label>
  {/if}
  {#snippet footer()}
    {#if invitation}
      <button type="button" class="button" onclick={() => (invitation = undefined)}>Invite another</button>
    {/if}
  {/snippet}
</Dialog>

<style>
  tr > th,
  .state {
    padding-block: 4px;
    white-space: normal;
  }
  .state {
    width: 60%;
  }
  .state .muted {
    display: block;
    overflow-wrap: anywhere;
  }
  .actions {
    justify-content: flex-end;
    padding-block: 4px;
  }
  @media (max-width: 760px) {
    tr > * {
      padding-right: 4px;
    }
    .actions {
      flex-wrap: wrap;
    }
  }
</style>
