<!-- The column headers of a table, or with `grid` those above a VirtualList. Each sorts by its column. -->
<script lang="ts" generics="T">
  import type { Column, Sort } from './sort.svelte';

  let { columns, sort, grid = false }: { columns: Column<T>[]; sort: Sort; grid?: boolean } = $props();
</script>

{#each columns as { title, by, hint, class: classes }, i (i)}
  <svelte:element
    this={grid ? 'span' : 'th'}
    role={grid ? 'columnheader' : undefined}
    class={classes}
    title={hint}
    aria-sort={by && sort.column === title ? (sort.descending ? 'descending' : 'ascending') : undefined}
  >
    {#if by}<button type="button" class="sorts" onclick={() => sort.toggle(title)}>{title}</button>
    {:else}<span class="unseen">{title}</span>{/if}
  </svelte:element>
{/each}
