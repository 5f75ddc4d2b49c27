<script lang="ts">
  import { api } from '../../api/http';
  import { changing, Resource } from '../../api/resource.svelte';
  import type { KeptRequest } from '../../api/types';
  import { stateKey, timeKey } from '../../format/order';
  import { toastFailure } from '../../state/overlays.svelte';
  import Empty from '../../ui/Empty.svelte';
  import Loaded from '../../ui/Loaded.svelte';
  import SortedTable from '../../ui/SortedTable.svelte';
  import Status from '../../ui/Status.svelte';
  import Time from '../../ui/Time.svelte';

  const list = new Resource((signal) => api('GET', '/requests', { query: { ended: true }, signal }), 2000);
  const cancel = (request: KeptRequest) =>
    changing(api('DELETE', '/requests/{id}', { at: request.id })).catch(toastFailure);
</script>

<Loaded from={list}>
  {#snippet children({ requests, more })}
    {#if requests.length === 0}
      <Empty
        icon="shelve"
        title="Nothing is queued"
        text="A change or a command for an unreachable node can wait here. It runs at most once, when the node is back."
      />
    {:else}
      <div class="scroll">
        <SortedTable
          rows={requests}
          key={(r) => r.id + r.role}
          partial={more}
          columns={[
            { title: 'Outcome', by: (r) => stateKey(r.command?.outcome ?? r.fate) },
            { title: 'Made', by: (r) => timeKey(r.made) },
            { title: 'Who', by: (r) => r.who },
            { title: 'Request', by: (r) => `${r.operation} ${r.path} ${r.name ?? ''}` },
            { title: 'Actions' },
          ]}
        >
          {#snippet children(request)}
            <tr>
              <td><Status word={request.command?.outcome ?? request.fate} /></td>
              <td class="muted"><Time at={request.made} /></td>
              <td>{request.who}</td>
              <td class="prose fill">
                {request.operation} <code>{request.path}{request.name ? `:${request.name}` : ''}</code>
                <span class="muted">{request.problem ?? request.command?.reason}</span>
              </td>
              <td>
                {#if request.fate === 'pending' && request.role === 'made'}<button
                    class="button compact"
                    onclick={() => cancel(request)}
                  >
                    Cancel
                  </button>{/if}
              </td>
            </tr>
          {/snippet}
        </SortedTable>
        {#if more}<p class="pad muted">
            These are the newest {requests.length}.
          </p>{/if}
      </div>
    {/if}
  {/snippet}
</Loaded>
