<!-- A table that sorts by any column. Its rows keep their places while the pointer is over them. -->
<script lang="ts" generics="T">
  import type { Snippet } from 'svelte';
  import { plural } from '../format/words';
  import { Held } from './held.svelte';
  import { Sort, type Column } from './sort.svelte';
  import SortHeaders from './SortHeaders.svelte';

  interface Props {
    rows: T[];
    columns: Column<T>[];
    /** Identifies a row across updates. By default its position in `rows` does. */
    key?: (row: T) => string | undefined;
    label?: string;
    /** A view passes its own if the order must outlive the table, as from one page to the next. */
    sort?: Sort;
    /** There are rows that `rows` lacks, which a sorted table has to say. */
    partial?: boolean;
    /** The range of the sorted rows to show. */
    first?: number;
    limit?: number;
    empty?: string;
    children: Snippet<[T]>;
  }
  let {
    rows,
    columns,
    key,
    label,
    sort = new Sort(),
    partial = false,
    first = 0,
    limit = Infinity,
    empty,
    children,
  }: Props = $props();

  let pointed = $state(false);
  const release = () => (pointed = false);

  /** Rows with the same key are told apart by their number among each other. */
  const keys = $derived.by(() => {
    const seen: Record<string, number> = {};
    return new Map(
      rows.map((row) => {
        const id = ` ${key?.(row) ?? ''}`;
        return [row, `${(seen[id] = (seen[id] ?? 0) + 1)}${id}`];
      }),
    );
  });
  const present = $derived(new Set(keys.values()));
  const sorted = $derived(sort.apply(rows, columns).map((row) => ({ row, id: keys.get(row) ?? '' })));
  const held = new Held(
    () => sorted,
    ({ id }) => id,
    () => pointed,
  );
</script>

<!-- What the user asks for, such as a filter, applies at once, even while the pointer rests on a row. -->
<svelte:window oninput={release} onkeydown={release} onhashchange={release} />

<table class="table" aria-label={label}>
  <thead><tr><SortHeaders {columns} {sort} /></tr></thead>
  <tbody onpointermove={(event) => (pointed = event.pointerType === 'mouse')} onpointerleave={release}>
    {#each held.rows.slice(first, first + limit) as { row, id } (id)}
      <!-- A row that has gone keeps its place, but not its values, which would look current. -->
      {#if present.has(id)}{@render children(row)}
      {:else}<tr aria-hidden="true"><td class="muted" colspan={columns.length}>No longer listed</td></tr>{/if}
    {:else}
      {#if empty}<tr><td class="muted" colspan={columns.length}>{empty}</td></tr>{/if}
    {/each}
  </tbody>
</table>
{#if partial && columns.some(({ title }) => title === sort.column)}
  <p class="partly-sorted" role="status">Sorted: only the {plural(rows.length, 'row')} loaded here. There are more.</p>
{/if}
