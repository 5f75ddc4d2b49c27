<!-- The basic fields of a form, and the rest folded away. A field with a problem unfolds them. -->
<script lang="ts" generics="T extends { name: string }">
  import type { Snippet } from 'svelte';
  import { plural } from '../format/words';

  let { first, rest, invalid, field }: { first: T[]; rest: T[]; invalid?: string; field: Snippet<[T]> } = $props();

  let open = $state(false);
  $effect(() => {
    if (rest.some(({ name }) => name === invalid)) open = true;
  });
</script>

{#each first as spec (spec.name)}{@render field(spec)}{/each}
{#if rest.length}
  <details bind:open>
    <summary>{plural(rest.length, 'more setting')}</summary>
    <div class="stack">
      {#each rest as spec (spec.name)}{@render field(spec)}{/each}
    </div>
  </details>
{/if}
