<!-- Says that a value is forced, and does not follow its controller's program. -->
<script lang="ts">
  import type { Shown } from '../values.svelte';

  let { of: shown }: { of: Pick<Shown, 'override'> } = $props();
</script>

{#if shown.override}<span class="toned" data-tone={shown.override.tone}>{shown.override.word}</span>{/if}

<style>
  span {
    font-size: var(--pin-size, 12px);
    font-weight: 500;
  }
</style>
