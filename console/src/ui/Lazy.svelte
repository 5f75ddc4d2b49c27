<script lang="ts">
  import type { Component } from 'svelte';
  import Empty from './Empty.svelte';

  let { load }: { load: () => Promise<{ default: Component }> } = $props();
</script>

{#await load()}
  <div class="view" role="status" aria-busy="true" aria-label="Loading"></div>
{:then { default: View }}
  <View />
{:catch}
  <Empty icon="offline" title="This view could not be loaded" text="The node did not answer, or has been upgraded.">
    <button class="button" onclick={() => location.reload()}>Reload</button>
  </Empty>
{/await}
