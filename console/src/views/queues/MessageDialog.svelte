<script lang="ts">
  import Dialog from '../../ui/Dialog.svelte';

  let { message, close }: { message: Record<string, string>; close: () => void } = $props();
</script>

<Dialog help="kind/queue" title="Message {message.id}" wide {close}>
  {#if message.reason}<p class="soft wrap">Last failure: {message.reason}</p>{/if}
  <textarea class="input mono" aria-label="Body" rows="14" readonly value={message.body}></textarea>
</Dialog>
