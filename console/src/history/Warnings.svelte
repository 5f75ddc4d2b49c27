<!-- What a chart lacks. Of several warnings only the first is unfolded, so that the chart keeps its room. -->
<script lang="ts">
  import { useSites } from '../state/overview.svelte';
  import Mark from '../ui/Mark.svelte';

  /** `said` is a warning that is already on the screen. */
  let { warnings, said }: { warnings: string[]; said?: string } = $props();

  const sites = useSites();
  let unfolded = $state(false);
  /** A node that does not answer matters more than a past gap. */
  const absent = (text: string) => Number(text.startsWith('No answer'));
  const texts = $derived(
    warnings
      .toSorted((a, b) => absent(b) - absent(a))
      .map((text) => sites.labelled(text))
      .filter((text) => text !== said),
  );
</script>

{#if texts.length}
  <div class="warnings small" data-tone="unknown" role="status">
    {#each unfolded ? texts : texts.slice(0, 1) as text, i (i)}
      <p class="row" title={text}>
        <Mark tone="unknown" size={10} /><span class={['grow', { clip: !unfolded }]}>{text}</span>
        {#if i === 0 && texts.length > 1}
          <button type="button" aria-expanded={unfolded} onclick={() => (unfolded = !unfolded)}>
            {unfolded ? 'Show less' : `${texts.length - 1} more`}
          </button>
        {/if}
      </p>
    {/each}
  </div>
{/if}

<style>
  .warnings {
    flex: none;
    max-height: 50%;
    overflow-y: auto;
    background: var(--hatch), var(--tone-soft);
    color: var(--tone);
  }
  p {
    gap: 6px;
    padding: 4px 16px;
    overflow-wrap: anywhere;
  }
  button {
    flex: none;
    text-decoration: underline;
  }
</style>
