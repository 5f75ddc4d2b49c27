<!-- Shows a component whose code is loaded on first use. One that needs props is handed to `children`. -->
<script lang="ts" generics="T">
  import type { Component, Snippet } from 'svelte';
  import Empty from './Empty.svelte';

  let { load, children }: { load: () => Promise<{ default: T }>; children?: Snippet<[T]> } = $props();
</script>

{#await load()}
  <div class="view" role="status" aria-busy="true" aria-label="Loading"></div>
{:then loaded}
  {const View = $derived(loaded.default as Component)}
  {#if children}{@render children(loaded.default)}{:else}<View />{/if}
{:catch}
  <Empty icon="offline" title="This view could not be loaded" text="The node did not answer, or has been upgraded.">
    <button class="button" onclick={() => location.reload()}>Reload</button>
  </Empty>
{/await}
