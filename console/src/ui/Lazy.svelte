<!-- Shows a component whose code is loaded on first use, which keeps the first view small. -->
<script lang="ts" generics="T">
  import type { Snippet } from 'svelte';
  import Empty from './Empty.svelte';

  let { from, children }: { from: Promise<{ default: T }>; children: Snippet<[T]> } = $props();
</script>

{#await from}
  <div role="status" aria-busy="true" aria-label="Loading"></div>
{:then loaded}
  {@render children(loaded.default)}
{:catch}
  <Empty icon="offline" title="This page could not be loaded" text="The node did not answer, or has been upgraded.">
    <button class="button" onclick={() => location.reload()}>Reload</button>
  </Empty>
{/await}
