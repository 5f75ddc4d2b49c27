<!-- Puts devices, sites or the subjects of alerts into maintenance. `label` says what they are. -->
<script lang="ts">
  import { loadDialog } from '../state/overlays.svelte';
  import { session } from '../state/session.svelte';
  import Icon from '../ui/Icon.svelte';

  let { paths, label }: { paths: string[]; label?: string } = $props();

  const open = () => loadDialog(import('./MaintenanceDialog.svelte'), { paths: [...new Set(paths)], label });
</script>

<!-- An operator gets it too, and learns from the dialog which right is missing. -->
{#if session.canAnywhere('operate')}
  <button
    type="button"
    class="button"
    aria-label="Maintenance for…"
    aria-haspopup="dialog"
    disabled={paths.length === 0}
    onclick={open}
  >
    <Icon name="maintenance" size={14} /><span class="wide-only">Maintenance for…</span>
  </button>
{/if}
