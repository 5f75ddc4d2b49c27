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
  import References from './References.svelte';

  let { from, to = $bindable(), rights = $bindable() }: { from: string; to: string; rights: boolean } = $props();

  const TYPING_PAUSE = 400;
  const preview = new Resource(async (signal) => {
    const asked = [from, to, rights] as const;
    if (to === from) return undefined;
    await new Promise((resolve) => setTimeout(resolve, TYPING_PAUSE));
    return (await previewMove(...asked, signal)).references ?? [];
  });
</script>

<label class="field">
  <span>Path</span><input class="input mono" required bind:value={to} /><span class="hint">
    It keeps its ID, secrets, events, history and open alerts. It stays at the same node.
  </span>
</label>
{#if to !== from}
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
{/if}
