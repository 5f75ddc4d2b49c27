<!-- Changes where a site is mounted. -->
<script lang="ts">
  import { toast } from '../state/overlays.svelte';
  import Dialog from '../ui/Dialog.svelte';
  import MoveField, { moveTo } from './MoveField.svelte';

  let { path, name, close }: { path: string; name: string; close: () => void } = $props();

  let to = $derived(path);
  let rights = $state(true);

  async function save() {
    await moveTo(path, to, rights);
    toast('Moved');
    close();
  }
</script>

<Dialog help="form/move-site" title="Move {name}" submit="Move" disabled={to === path} onsubmit={save} {close}>
  <MoveField from={path} bind:to bind:rights />
</Dialog>
