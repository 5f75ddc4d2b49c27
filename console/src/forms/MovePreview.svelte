<!-- What a move would do to the settings that refer to it, or why it is refused. -->
<script lang="ts" module>
  const TYPING_PAUSE = 400;

  /** Debounces the preview, so that not every keystroke requests one. */
  export const typingPause = () => new Promise((resolve) => setTimeout(resolve, TYPING_PAUSE));
</script>

<script lang="ts">
  import type { Resource } from '../api/resource.svelte';
  import type { Done } from '../api/types';
  import References from './References.svelte';

  let { preview, rights = $bindable() }: { preview: Resource<Done['references']>; rights: boolean } = $props();
</script>

<label class="row">
  <input type="checkbox" bind:checked={rights} /> Rights follow: rewrite access rules and exports
</label>
<div aria-live="polite">
  {#if preview.problem}
    <p class="small toned wrap" data-tone="warning">{preview.problem.message}</p>
  {:else if preview.value}
    <References references={preview.value} />
  {:else}
    <p class="hint">Looking for settings that refer to it…</p>
  {/if}
</div>
