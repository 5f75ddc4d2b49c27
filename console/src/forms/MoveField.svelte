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
  import type { Done } from '../api/types';
  import Mark from '../ui/Mark.svelte';

  type Reference = NonNullable<Done['references']>[number];

  let { from, to = $bindable(), rights = $bindable() }: { from: string; to: string; rights: boolean } = $props();

  const TYPING_PAUSE = 400;
  const preview = new Resource(async (signal) => {
    const asked = [from, to, rights] as const;
    if (to === from) return undefined;
    await new Promise((resolve) => setTimeout(resolve, TYPING_PAUSE));
    return (await previewMove(...asked, signal)).references ?? [];
  });
  const follows = (r: Reference) => r.outcome === 'rewritten';
  const references = $derived(preview.value?.toSorted((a, b) => Number(follows(a)) - Number(follows(b))));

  function sentence({ outcome, before, after, detail }: Reference): string {
    const sentences: Record<string, string> = {
      rewritten: `${before} becomes ${after}`,
      'not-rewritten': `keeps ${before}: ${detail}`,
      'needs-rights': `keeps ${before}, unless rights follow`,
      deselected: `${before} will no longer select it`,
      selected: `${after} will select it`,
      rights: `the right changes from ${before} to ${after} (${detail})`,
    };
    return sentences[outcome] ?? detail ?? outcome;
  }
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
    {:else if !references}
      <p class="hint">Looking for settings that refer to it…</p>
    {:else if references.length === 0}
      <p class="hint">No setting that you may see refers to it.</p>
    {:else}
      <h3 id="referring">What refers to it</h3>
      <ul aria-labelledby="referring" class="small">
        {#each Map.groupBy(references, (r) => r.path ?? r.node) as [where, list] (where)}
          <li>
            <code>{where}</code>
            {#each list as r, i (i)}
              {const tone = $derived(follows(r) ? 'normal' : 'warning')}
              <p class="row toned" data-tone={tone}><Mark {tone} size={10} />{sentence(r)}</p>
            {/each}
          </li>
        {/each}
      </ul>
    {/if}
  </div>
{/if}

<style>
  ul {
    display: grid;
    gap: 8px;
    margin: 6px 0 0;
    padding: 10px 12px;
    border: 1px solid var(--line);
    border-radius: var(--radius);
    list-style: none;
    overflow-wrap: anywhere;
  }
  code {
    display: block;
  }
</style>
