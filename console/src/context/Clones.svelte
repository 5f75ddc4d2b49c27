<!-- The machines that have the ID of a link's peer, of which an administrator keeps one. -->
<script lang="ts">
  import { ask } from '../api/tree';
  import type { Table } from '../api/types';
  import { parent } from '../format/paths';
  import { openDialog, toast } from '../state/overlays.svelte';
  import { session } from '../state/session.svelte';
  import Confirm from '../ui/Confirm.svelte';
  import DataTable from '../ui/DataTable.svelte';

  let { path, table, undecided, stale }: { path: string; table: Table; undecided: boolean; stale: boolean } = $props();

  const own = $derived(parent(path) === '/links');
  const isKept = (state = '') => ['accepted', 'chosen'].includes(state);

  function keep({ machine = '', address, state, epoch }: Record<string, string>) {
    openDialog(Confirm, {
      title: `Keep machine ${machine}?`,
      text: [
        `It connects from ${address}, and its /system:epoch is ${epoch}.`,
        isKept(state)
          ? 'It keeps the link, and the others stay refused.'
          : 'The linked machine is disconnected. Its devices and alerts here are replaced by those of this one.',
      ],
      submit: 'Keep this machine',
      run: () => ask(`${path}:choose`, { machine }).then(() => toast(`Machine ${machine} was chosen`)),
    });
  }
</script>

{#snippet actions(row: Record<string, string>)}
  {#if undecided || !isKept(row.state)}
    <button class="button" aria-label="Keep machine {row.machine}" onclick={() => keep(row)}>Keep…</button>
  {/if}
{/snippet}

<p class="soft wrap">
  These machines have the same ID, as happens when a disk is copied.
  {#if undecided}The accepted one need not be the original, so choose which to keep.{/if}
  Run <code>banyan identity reset</code> on a copy to make it a new node.
  {#if !own}To choose, sign in at the node that has this link.{/if}
  {#if stale}<strong>That node is unreachable, so the list may be out of date.</strong>{/if}
</p>
<DataTable
  {table}
  label="machines"
  only={['machine', 'state', 'address', 'epoch']}
  actions={own && session.can(path, 'administer') ? actions : undefined}
/>

<style>
  p {
    padding: 16px;
  }
</style>
