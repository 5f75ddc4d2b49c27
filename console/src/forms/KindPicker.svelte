<!-- Offers kinds in groups. One that is not listed here appears with its own name and description. -->
<script lang="ts">
  import type { Kind } from '../api/types';
  import { caption, lead } from '../format/words';
  import { KNOWN } from './knownKinds';

  let { kinds, onpick }: { kinds: Kind[]; onpick: (name: string, preset?: string) => void } = $props();

  const groups = $derived.by(() => {
    const listed = KNOWN.filter(([, name]) => kinds.some((k) => k.name === name.split(' ')[0]));
    const others = kinds.filter((k) => !listed.some(([, name]) => name === k.name));
    return Map.groupBy(
      [...listed, ...others.map((k) => ['Other', k.name, caption(k.name), lead(k.description)] as const)],
      ([group]) => group,
    );
  });
</script>

<div class="stack" role="group" aria-label="Kind">
  {#each groups as [group, members] (group)}
    <div class="kinds">
      {#if groups.size > 1}<h3>{group}</h3>{/if}
      {#each members as [, name, title, about] (name)}
        {const [kind = '', preset] = $derived(name.split(' '))}
        <button type="button" class="choice" value={name} onclick={() => onpick(kind, preset)}>
          <span><strong>{title}</strong> <span class="hint">{about}</span></span>
        </button>
      {/each}
    </div>
  {:else}
    <p class="muted">This node has no such kind.</p>
  {/each}
</div>

<style>
  .kinds {
    display: grid;
    grid-template-columns: repeat(auto-fill, minmax(160px, 1fr));
    gap: 6px;
  }
  .kinds:only-child {
    grid-template-columns: 1fr;
  }
  h3 {
    grid-column: 1 / -1;
    color: var(--text-3);
    font-weight: 500;
  }
  .choice {
    padding: 8px 10px;
  }
</style>
