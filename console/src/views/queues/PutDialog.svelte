<script lang="ts">
  import { byName, call } from '../../api/tree';
  import { labelOf } from '../../state/labels.svelte';
  import { toast } from '../../state/overlays.svelte';
  import Dialog from '../../ui/Dialog.svelte';

  let { path, close }: { path: string; close: () => void } = $props();

  let body = $state('');
  let delay = $state('');
  let dedup = $state('');

  async function put() {
    const texts: Record<string, string> = delay.trim() ? { delay: delay.trim() } : {};
    const answer = byName((await call(`${path}:put`, { values: { body, dedup_id: dedup }, texts })).results);
    toast(Number(answer.duplicates) ? `Not stored: it repeats message ${answer.id}` : `Message ${answer.id} was put`);
    close();
  }
</script>

<Dialog help="kind/queue" title="Put a message into {labelOf(path)}" submit="Put" onsubmit={put} {close}>
  <label class="field">
    <span>Body</span><textarea class="input mono" rows="8" spellcheck="false" required bind:value={body}></textarea>
  </label>
  <label class="field">
    <span>Delay</span><input class="input" placeholder="None, or like 10m" bind:value={delay} />
  </label>
  <label class="field">
    <span>Deduplication ID</span><input class="input" placeholder="None" bind:value={dedup} />
  </label>
</Dialog>
