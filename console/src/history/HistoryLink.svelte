<!-- A variable's name, which opens its history if it can have one. -->
<script lang="ts">
  import { caption } from '../format/words';
  import { openDialog } from '../state/overlays.svelte';
  import HistoryDialog from './HistoryDialog.svelte';

  let { path, name, type }: { path: string; name: string; type: string } = $props();
</script>

{#if type !== 'table' && type !== 'ref'}
  <button
    class="link"
    aria-haspopup="dialog"
    title="Chart the history of {name}"
    onclick={() => openDialog(HistoryDialog, { path, name, type })}
  >
    {caption(name)}
  </button>
{:else}{caption(name)}{/if}
