<script lang="ts">
  import Dialog from './Dialog.svelte';

  let {
    title,
    text,
    submit,
    run,
    close,
  }: { title: string; text: string; submit: string; run: () => Promise<unknown>; close: () => void } = $props();
</script>

<Dialog {title} {close} {submit} danger onsubmit={() => run().then(close)}><p class="soft wrap">{text}</p></Dialog>
