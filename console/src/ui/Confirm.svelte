<script lang="ts">
  import Dialog from './Dialog.svelte';

  interface Props {
    title: string;
    /** One paragraph, or several. */
    text: string | string[];
    submit: string;
    run: () => Promise<unknown>;
    close: () => void;
  }
  let { title, text, submit, run, close }: Props = $props();
</script>

<Dialog {title} {close} {submit} danger onsubmit={() => run().then(close)}>
  {#each [text].flat() as paragraph, i (i)}<p class="soft wrap">{paragraph}</p>{/each}
</Dialog>
