<!-- Invites a server into the cluster, and shows what to run there. -->
<script lang="ts">
  import { byName, call } from '../../api/tree';
  import Copy from '../../ui/Copy.svelte';
  import Dialog from '../../ui/Dialog.svelte';

  let { close }: { close: () => void } = $props();
  let standby = $state(false);
  let token = $state('');

  async function invite() {
    token = String(byName((await call('/system:cluster_invite', { values: { standby } })).results).token);
  }
</script>

<Dialog
  help="form/cluster-member"
  title="Add a member"
  submit="Create token"
  onsubmit={token ? undefined : invite}
  {close}
>
  {#if token}
    <div class="field">
      <span>Run this on the new server, with its name and address</span>
      <Copy text="banyan cluster join - --dir /var/lib/banyan --member NAME --address HOST:7444" label="command" />
    </div>
    <div class="field">
      <span>Paste this token as its input, then press Ctrl-D</span><Copy text={token} label="token" />
      <p class="hint">It works once, within an hour, and is not shown again. Then start the member like any node.</p>
    </div>
  {:else}
    <p class="soft">A new member copies this node while it runs. The token gives access to all data and keys.</p>
    <label class="row">
      <input type="checkbox" bind:checked={standby} />Standby: it copies everything, but does not vote
    </label>
  {/if}
</Dialog>
