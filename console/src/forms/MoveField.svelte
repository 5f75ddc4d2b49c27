<!-- The new path of a context or a site, and what the move would do to the settings that refer to it. -->
<script lang="ts" module>
  import { move, previewMove } from '../api/tree';
  import { route } from '../state/route.svelte';

  /** Makes the move, and shows the new path. */
  export async function moveTo(from: string, to: string, rights: boolean): Promise<void> {
    await move(from, to, rights);
    route.replace(route.params.context ? route.with({ context: to }) : route.with({ path: to }));
  }
</script>

<script lang="ts">
  import { Resource } from '../api/resource.svelte';
  import MovePreview, { typingPause } from './MovePreview.svelte';

  let { from, to = $bindable(), rights = $bindable() }: { from: string; to: string; rights: boolean } = $props();

  const preview = new Resource(async (signal) => {
    const asked = [from, to, rights] as const;
    if (to === from) return undefined;
    await typingPause();
    return (await previewMove(...asked, signal)).references ?? [];
  });
</script>

<label class="field">
  <span>Path</span><input class="input mono" required bind:value={to} /><span class="hint">
    It keeps its ID, secrets, events, history and open alerts. It stays at the same node.
  </span>
</label>
{#if to !== from}
  <MovePreview {preview} bind:rights />
{/if}
