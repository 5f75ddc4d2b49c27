<!-- A text whose paths wrap after a slash on a narrow screen, rather than inside a name. -->
<script lang="ts">
  let { text = '' }: { text?: string } = $props();
</script>

{#each text.split(/(?<=\w\/)/) as part, i (i)}{part}<wbr />{/each}
