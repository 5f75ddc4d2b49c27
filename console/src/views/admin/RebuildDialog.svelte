<!-- Shows how a member differs from the leader, and rebuilds it. -->
<script lang="ts">
  import { Resource } from '../../api/resource.svelte';
  import { ask, call, records } from '../../api/tree';
  import { toast } from '../../state/overlays.svelte';
  import Dialog from '../../ui/Dialog.svelte';
  import Loaded from '../../ui/Loaded.svelte';
  import SortedTable from '../../ui/SortedTable.svelte';

  let { member, close }: { member: string; close: () => void } = $props();

  const found = new Resource(async (signal) => {
    const results = await ask('/system:cluster_difference', { member }, signal);
    return { differences: records(results.differences), total: Number(results.total) };
  });

  async function rebuild() {
    await call('/system:cluster_rebuild', { texts: { member } });
    toast(`${member} is being rebuilt`);
    close();
  }
</script>

<Dialog help="form/cluster-rebuild" title="Rebuild {member}?" submit="Rebuild" onsubmit={rebuild} danger wide {close}>
  <p class="soft">
    It may hold the only copy of confirmed writes: repeat those that you need. It then copies the leader's data, and
    keeps its former files in the folder <code>replaced</code>.
  </p>
  <Loaded from={found}>
    {#snippet children({ differences, total })}
      {#if total === 0}
        <p>There is no difference in events, contexts, settings or records.</p>
      {:else}
        <!-- svelte-ignore a11y_no_noninteractive_tabindex (a scrolling region must be reachable by keyboard) -->
        <div class="boxed" role="region" aria-label="Differences" tabindex="0">
          <SortedTable
            rows={differences}
            partial={total > differences.length}
            columns={[
              { title: 'Kind', by: (r) => r.kind },
              { title: 'Name', by: (r) => r.name },
              { title: `On ${member}`, by: (r) => r.member },
              { title: 'On the leader', by: (r) => r.leader },
            ]}
          >
            {#snippet children(row)}
              <tr>
                <td>{row.kind}</td>
                <td class="prose"><code>{row.name}</code></td>
                <td class="prose">{row.member || '–'}</td>
                <td class="prose">{row.leader || '–'}</td>
              </tr>
            {/snippet}
          </SortedTable>
        </div>
        {#if total > differences.length}<p class="muted">
            And {(total - differences.length).toLocaleString('en')} more.
          </p>{/if}
      {/if}
    {/snippet}
  </Loaded>
</Dialog>

<style>
  .boxed td.prose {
    min-width: 88px;
  }
</style>
