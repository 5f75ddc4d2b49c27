<!-- A table value of the API, formatted by the types of its columns. -->
<script lang="ts">
  import type { Snippet } from 'svelte';
  import { records } from '../api/tree';
  import type { Table } from '../api/types';
  import { isAbnormal, toneOf } from '../format/tones';
  import { isNumeric } from '../format/values';
  import { caption } from '../format/words';
  import Value from './Value.svelte';

  interface Props {
    table: Table;
    label: string;
    /** The columns to show, in this order. By default all. */
    only?: string[];
    boxed?: boolean;
    actions?: Snippet<[Record<string, string>]>;
  }
  let { table, label, only, boxed = false, actions }: Props = $props();

  const PROSE = ['detail', 'remedy', 'problem', 'description', 'what', 'message'];
  const CAPTIONS = new Map([
    ['remedy', 'What to do'],
    ['what', 'Details'],
    ['seq', 'No.'],
  ]);
  const all = $derived(table.columns.map((column, index) => ({ ...column, index })));
  const columns = $derived(only ? only.flatMap((name) => all.filter((c) => c.name === name)) : all);
  /** What is abnormal comes first. */
  const rows = $derived.by(() => {
    const abnormal = (row: unknown[]) =>
      Number(isAbnormal(toneOf(String(row[all.findIndex((c) => c.name === 'state')]))));
    return boxed ? table.rows : table.rows.toSorted((a, b) => abnormal(b) - abnormal(a));
  });
  const texts = $derived(actions ? records({ ...table, rows }) : []);
</script>

<!-- svelte-ignore a11y_no_noninteractive_tabindex (a scrolling region must be reachable by keyboard) -->
<div class={boxed ? 'boxed' : 'scroll'} role="region" aria-label={label} tabindex="0">
  <table class="table">
    <thead>
      <tr>
        {#each columns as column (column.index)}
          <th class={{ right: isNumeric(column.type) }}>{CAPTIONS.get(column.name) ?? caption(column.name)}</th>
        {/each}
        {#if actions}<th><span class="unseen">Actions</span></th>{/if}
      </tr>
    </thead>
    <tbody>
      {#each rows as row, i (i)}
        <tr>
          {#each columns as { name, type, index } (index)}
            <td class={{ right: isNumeric(type), prose: PROSE.includes(name) }}>
              <Value value={row[index]} {type} {name} />
            </td>
          {/each}
          {#if actions}<td class="right">{@render actions(texts[i] ?? {})}</td>{/if}
        </tr>
      {:else}
        <tr><td class="muted" colspan={columns.length + 1}>No rows</td></tr>
      {/each}
    </tbody>
  </table>
</div>
