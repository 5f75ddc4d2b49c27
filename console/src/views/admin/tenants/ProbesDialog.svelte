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
  import { askedSetupCommand, renewCommand, restoreCommand, setupCommand } from '../../network/probes';
  import { addDevice } from '../sections';
  import Invitations from './Invitations.svelte';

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
  let uses = $state(1);
  let invitation = $state<{ probe: string; caption: string; command: string; expires: string; uses?: number }>();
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

  async function inviteMany(path: string) {
    await create(path, 'tenant-invitation', label, { values: {}, texts: {} });
    const texts = { uses: String(uses), expires: '720h', ask_right: 'configure', ask_secrets: 'true' };
    const { token, expires } = byName((await call(`${path}:invite`, { texts })).results);
    const caption = 'Run this at each site, and then approve its probe here. It grants configure and secrets.';
    invitation = { probe: path, caption, command: askedSetupCommand(String(token)), expires: String(expires), uses };
    label = '';
  }

  async function recover(probe: { path: string; label?: string }) {
    const { token, expires } = byName((await call(`${probe.path}:recover`)).results);
    const caption = `Run this on the machine that replaces ${title(probe)}, with its recovery key. Then start the node.`;
    invitation = { probe: probe.path, caption, command: restoreCommand(String(token)), expires: String(expires) };
  }

  async function add() {
    const segment = slug(label).replace(/[^a-z0-9]+/g, '-');
    if (uses > 1) return inviteMany(`${home}/invitations/${segment}`);
    const path = `${home}/probes/${segment}`;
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
                    {#if ['waiting', 'automatic'].includes(textOf(path, 'approval'))}
                      <button
                        type="button"
                        class="button compact"
                        title="Node {textOf(path, 'node')}"
                        onclick={() => action.run(() => call(`${path}:approve`))}
                      >
                        Approve
                      </button>
                    {/if}
                    {#if stateOf(path) !== 'up' && textOf(path, 'kept_backup')}
                      <button type="button" class="button compact" onclick={() => action.run(() => recover(probe))}>
                        Replace
                      </button>
                    {/if}
                    {#if stateOf(path) === 'up'}
                      <button type="button" class="button compact" onclick={() => addDeviceAt(path)}>Add device</button>
                    {:else if stateOf(path) !== 'waiting'}
                      <button type="button" class="button compact" onclick={() => action.run(() => invite(probe))}>
                        New invitation
                      </button>
                    {/if}
                    <button
                      type="button"
                      class={['button compact', { danger: doomed === path }]}
                      onclick={() => remove(path)}
                    >
                      {doomed === path
                        ? textOf(path, 'kept_backup')
                          ? 'Confirm, with its backups'
                          : 'Confirm'
                        : 'Remove'}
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
  {#if manages}<Invitations {home} {action} />{/if}
  {#if invitation}
    <ProbeCommand
      caption={invitation.caption}
      command={invitation.command}
      expires={invitation.expires}
      uses={invitation.uses}
    />
  {:else if manages}
    <label class="field">
      <span>New probe</span><input class="input" required placeholder="e.g. Water plant" bind:value={label} />
    </label>
    <label class="field">
      <span>Number of machines that may join</span><input
        class="input"
        type="number"
        min="1"
        required
        bind:value={uses}
      />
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
