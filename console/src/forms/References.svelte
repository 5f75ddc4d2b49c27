<!-- What a move or a handover does to the settings that refer to it. -->
<script lang="ts">
  import type { Done } from '../api/types';
  import Mark from '../ui/Mark.svelte';

  type Reference = NonNullable<Done['references']>[number];

  let { references }: { references: Reference[] } = $props();

  const follows = (r: Reference) => ['rewritten', 'extended', 'carried'].includes(r.outcome);
  const sorted = $derived(references.toSorted((a, b) => Number(follows(a)) - Number(follows(b))));

  function sentence({ outcome, setting, before, after, detail }: Reference): string {
    const sentences: Record<string, string | undefined> = {
      rewritten: after ? `${before} becomes ${after}` : detail,
      extended: `${after} is added beside ${before}`,
      carried: setting ? `goes ${detail} with the device` : `keeps ${before} ${detail}`,
      tag: before ? `its inherited tag ${before} ${after ? `becomes ${after}` : 'is lost'}` : `it inherits ${after}`,
      'not-rewritten': before ? `keeps ${before}: ${detail}` : detail,
      'needs-rights': `keeps ${before}, unless rights follow`,
      deselected: `${before} will no longer select it`,
      selected: `${after} will select it`,
      rights: `the right changes from ${before} to ${after} (${detail})`,
    };
    return sentences[outcome] ?? detail ?? outcome;
  }
</script>

{#if references.length === 0}
  <p class="hint">No setting that you may see refers to it.</p>
{:else}
  <h3 id="referring">What refers to it</h3>
  <ul aria-labelledby="referring" class="small">
    {#each Map.groupBy(sorted, (r) => r.path ?? r.node) as [where, list] (where)}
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
