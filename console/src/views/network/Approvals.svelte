<!-- The probes of reusable invitations that nobody has approved. -->
<script lang="ts">
  import { Resource } from '../../api/resource.svelte';
  import { ask, call, isTable, records } from '../../api/tree';
  import { plural } from '../../format/words';
  import { openDialog } from '../../state/overlays.svelte';
  import Confirm from '../../ui/Confirm.svelte';
  import DataTable from '../../ui/DataTable.svelte';
  import Empty from '../../ui/Empty.svelte';
  import Loaded from '../../ui/Loaded.svelte';

  type Probe = Record<string, string>;

  const EFFECTS = {
    Approve: 'An approved probe is mounted, and gets the passwords in its assignments. Approve only your own.',
    Reject: 'The link of a rejected probe is removed. Its invitation does not get the use back.',
  };
  const report = new Resource((signal) => ask('/links:probes', {}, signal), 5000);

  /** It sends IDs, so that a probe that arrives meanwhile is not included. */
  function decide(verb: keyof typeof EFFECTS, probes: Probe[]) {
    const only = probes.length === 1 ? probes[0] : undefined;
    openDialog(Confirm, {
      title: `${verb} ${only?.link ?? plural(probes.length, 'probe')}?`,
      text: [EFFECTS[verb], ...(only ? [`It joined from ${only.address}, with the ID ${only.id}.`] : [])],
      submit: verb,
      run: () => call(`/links:${verb.toLowerCase()}`, { texts: { probes: probes.map((probe) => probe.id).join() } }),
    });
  }
</script>

{#snippet actions(probe: Probe)}
  <button class="button compact" onclick={() => decide('Approve', [probe])}>Approve</button>
  {#if probe.state === 'waiting'}
    <button class="button compact" onclick={() => decide('Reject', [probe])}>Reject</button>
  {/if}
{/snippet}

<Loaded from={report}>
  {#snippet children({ probes: table, more })}
    {#if isTable(table) && table.rows.length}
      {const all = $derived(records(table))}
      {const waiting = $derived(all.filter((probe) => probe.state === 'waiting'))}
      <div class="bar">
        <p class="grow" role="status">
          {waiting.length} waiting, {all.length - waiting.length} mounted without secrets
          {#if Number(more)}({more} more not listed){/if}
        </p>
        <button class="button" disabled={!waiting.length} onclick={() => decide('Reject', waiting)}>
          Reject all waiting
        </button>
        <button class="button" onclick={() => decide('Approve', all)}>Approve all</button>
      </div>
      <DataTable
        {table}
        label="probes"
        only={['link', 'state', 'invitation', 'mount', 'address', 'joined']}
        {actions}
      />
    {:else}
      <Empty
        icon="link"
        title="No probe needs approval"
        text="Choose Invite many probes. Those that join appear here."
      />
    {/if}
  {/snippet}
</Loaded>
