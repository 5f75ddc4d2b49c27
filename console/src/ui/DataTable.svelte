<!-- A table value of the API, formatted by the types of its columns. -->
<script lang="ts">
  import type { Snippet } from 'svelte';
  import { records } from '../api/tree';
  import type { Table } from '../api/types';
  import { withoutCommands } from '../format/hints';
  import { stateKey, valueKey } from '../format/order';
  import { isAbnormal, toneOf } from '../format/tones';
  import { isNumeric } from '../format/values';
  import { caption } from '../format/words';
  import SortedTable from './SortedTable.svelte';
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
  /** A name in the first column identifies a row. A number there may change with every update. */
  const key = (row: unknown[]) => (all[0]?.type === 'string' ? String(row[0]) : '');
</script>

<!-- svelte-ignore a11y_no_noninteractive_tabindex (a scrolling region must be reachable by keyboard) -->
<div class={boxed ? 'boxed' : 'scroll'} role="region" aria-label={label} tabindex="0">
  <SortedTable
    {rows}
    {key}
    empty="No rows"
    columns={[
      ...columns.map(({ name, type, index }) => ({
        title: CAPTIONS.get(name) ?? caption(name),
        by: (row: unknown[]) =>
          name === 'state' || name === 'severity' ? stateKey(String(row[index] ?? '')) : valueKey(row[index], type),
        class: isNumeric(type) ? 'right' : undefined,
      })),
      ...(actions ? [{ title: 'Actions' }] : []),
    ]}
  >
    {#snippet children(row)}
      <tr>
        {#each columns as { name, type, index } (index)}
          <td class={{ right: isNumeric(type), prose: PROSE.includes(name) }}>
            <Value value={name === 'remedy' ? withoutCommands(String(row[index] ?? '')) : row[index]} {type} {name} />
          </td>
        {/each}
        {#if actions}<td class="right">{@render actions(records({ ...table, rows: [row] })[0] ?? {})}</td>{/if}
      </tr>
    {/snippet}
  </SortedTable>
</div>
