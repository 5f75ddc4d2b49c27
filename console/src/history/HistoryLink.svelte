<!-- A variable's name, which opens its chart if it can have one. -->
<script lang="ts">
  import { isNumeric } from '../format/values';
  import { caption } from '../format/words';
  import { openDialog } from '../state/overlays.svelte';
  import HistoryDialog from './HistoryDialog.svelte';

  let { path, name, type }: { path: string; name: string; type: string } = $props();
</script>

{#if isNumeric(type) || type === 'bool'}
  <button
    class="link"
    aria-haspopup="dialog"
    title="Chart the history of {name}"
    onclick={() => openDialog(HistoryDialog, { path, name })}
  >
    {caption(name)}
  </button>
{:else}{caption(name)}{/if}
