<script lang="ts">
  import { api } from '../../api/http';
  import { changing, Resource } from '../../api/resource.svelte';
  import type { KeptRequest } from '../../api/types';
  import { toastFailure } from '../../state/overlays.svelte';
  import Empty from '../../ui/Empty.svelte';
  import Loaded from '../../ui/Loaded.svelte';
  import Status from '../../ui/Status.svelte';
  import Time from '../../ui/Time.svelte';

  const list = new Resource(
    (signal) => api<{ requests: KeptRequest[]; more: boolean }>('GET', 'requests', { query: { ended: true }, signal }),
    2000,
  );
  const cancel = (request: KeptRequest) => changing(api('DELETE', `requests/${request.id}`)).catch(toastFailure);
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
        <table class="table">
          <thead>
            <tr>
              <th>Outcome</th><th>Made</th><th>Who</th><th>Request</th><th><span class="unseen">Actions</span></th>
            </tr>
          </thead>
          <tbody>
            {#each requests as request (request.id + request.role)}
              <tr>
                <td><Status word={request.fate} /></td>
                <td class="muted"><Time at={request.made} /></td>
                <td>{request.who}</td>
                <td class="prose fill">
                  {request.operation} <code>{request.path}{request.name ? `:${request.name}` : ''}</code>
                  <span class="muted">{request.problem}</span>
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
            {/each}
          </tbody>
        </table>
        {#if more}<p class="pad muted">
            These are the newest {requests.length}. <code>banyan requests --all</code> lists all.
          </p>{/if}
      </div>
    {/if}
  {/snippet}
</Loaded>
