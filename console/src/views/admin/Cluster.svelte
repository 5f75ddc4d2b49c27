<!-- The members of the node's failover cluster, and what can be done with them. -->
<script lang="ts">
  import { Resource } from '../../api/resource.svelte';
  import { ask, call, describe, records } from '../../api/tree';
  import { numberKey, stateKey } from '../../format/order';
  import type { Tone } from '../../format/tones';
  import { caption } from '../../format/words';
  import CallDialog from '../../forms/CallDialog.svelte';
  import { openDialog, toast, toastFailure } from '../../state/overlays.svelte';
  import Confirm from '../../ui/Confirm.svelte';
  import Empty from '../../ui/Empty.svelte';
  import Icon from '../../ui/Icon.svelte';
  import Loaded from '../../ui/Loaded.svelte';
  import SortedTable from '../../ui/SortedTable.svelte';
  import Status from '../../ui/Status.svelte';
  import MemberDialog from './MemberDialog.svelte';
  import RebuildDialog from './RebuildDialog.svelte';

  const TONES: Record<string, Tone> = {
    'disk-hung': 'critical',
    diverged: 'critical',
    disputed: 'error',
    damaged: 'error',
    rebuilding: 'warning',
  };

  const status = new Resource(async (signal) => {
    const results = await ask('/system:cluster_status', {}, signal);
    return { members: records(results.members), tolerance: Number(results.tolerance), version: results.version };
  }, 2000);

  async function create() {
    const context = await describe('/system');
    const fn = context.functions.find((f) => f.name === 'cluster_init');
    if (fn) openDialog(CallDialog, { context, fn });
  }

  function transfer(member: string) {
    openDialog(Confirm, {
      title: `Make ${member} the leader?`,
      text: 'Open connections end, and polling and links pause for a moment. Nothing confirmed is lost.',
      submit: 'Make leader',
      run: () => call('/system:cluster_transfer', { texts: { member } }).then(() => toast(`${member} is taking over`)),
    });
  }

  function remove(member: string, last: boolean) {
    openDialog(Confirm, {
      title: `Remove ${member}?`,
      text: last
        ? 'The cluster becomes a single node with the same identity and data. Everybody has to sign in again.'
        : 'It is shut out of the cluster. Its disk still holds the data and keys of this node, so erase it.',
      submit: 'Remove',
      run: () => call('/system:cluster_remove', { texts: { member } }),
    });
  }
</script>

<Loaded from={status}>
  {#snippet children({ members, tolerance, version })}
    {#if members.length === 0}
      <Empty
        icon="node"
        title="This is a single node"
        text="With three servers, another one takes over when one fails. With two, the second is a standby."
      >
        <button class="button primary" onclick={() => create().catch(toastFailure)}>Create a cluster</button>
      </Empty>
    {:else}
      <div class="row wrapping pad summary">
        <div class="grow stack">
          {#if tolerance > 0}
            <Status word="ok" text="Fault tolerant: {tolerance} of the voters may fail" />
          {:else if tolerance < 0}
            <Status word="critical" text="No majority of the voters is working, so nothing can be written" />
          {:else if members.some((m) => m.unreachable)}
            <Status word="warning" text="No fault tolerance: failover needs three voters that all reach each other" />
          {:else}
            <Status word="warning" text="No fault tolerance: failover needs three running voters" />
          {/if}
          {#each members.filter((m) => m.problem) as { member, problem, hint } (member)}
            <p class="wrap">The cluster is degraded: {problem}. <span class="muted">Next step: {hint}.</span></p>
          {/each}
          {#if version && members.some((m) => m.up === 'true' && m.version !== version)}
            <p class="muted">Kinds and settings newer than {version} wait until all members run the same version.</p>
          {/if}
        </div>
        <button class="button primary" onclick={() => openDialog(MemberDialog, {})}>
          <Icon name="add" />Add member
        </button>
      </div>
      <div class="scroll">
        <SortedTable
          rows={members}
          key={(r) => r.member}
          columns={[
            { title: 'Member', by: (r) => r.member },
            { title: 'State', by: (r) => stateKey(r.state, TONES[r.state ?? '']) },
            { title: 'Role', by: (r) => r.role },
            {
              title: 'Entries behind',
              by: (r) => (r.up === 'true' && r.state !== 'diverged' ? numberKey(r.behind) : undefined),
              class: 'right',
            },
            { title: 'Version', by: (r) => r.version },
            { title: 'Cluster address', by: (r) => r.address },
            { title: 'API', by: (r) => r.api },
            { title: 'Actions' },
          ]}
        >
          {#snippet children({ member = '', role = '', state = '', up, behind, version: runs, address, api })}
            <tr>
              <td><strong>{member}</strong></td>
              <td><Status word={state} tone={TONES[state]} /></td>
              <td class={{ muted: role !== 'leader' }}>{caption(role)}</td>
              <td class="right">{up === 'true' && state !== 'diverged' ? behind : ''}</td>
              <td>{runs}</td>
              <td><code>{address}</code></td>
              <td><code>{api}</code></td>
              <td class="right">
                {#if (state === 'diverged' || state === 'disputed') && role !== 'leader'}
                  <button class="button compact" onclick={() => openDialog(RebuildDialog, { member })}>
                    Compare and rebuild
                  </button>
                {/if}
                {#if (state === 'up' || state === 'disputed') && (role === 'voter' || role === 'standby')}
                  <button class="button compact" onclick={() => transfer(member)}>Make leader</button>
                {/if}
                {#if role !== 'leaving'}
                  <button class="button compact" onclick={() => remove(member, members.length === 1)}>Remove</button>
                {/if}
              </td>
            </tr>
          {/snippet}
        </SortedTable>
      </div>
    {/if}
  {/snippet}
</Loaded>

<style>
  .summary {
    flex: none;
    border-bottom: 1px solid var(--line);
  }
</style>
