<script lang="ts">
  import type { Table } from '../api/types';
  import { caption } from '../format/words';
  import Icon from '../ui/Icon.svelte';
  import Choice from './Choice.svelte';
  import { controlOf } from './controls';
  import { edited, stored } from './draft';

  let {
    table: given,
    disabled,
    onchange,
  }: { table: Table; disabled: boolean; onchange: (table: Table) => void } = $props();

  const table = $derived(edited(given));
  const setRows = (rows: unknown[][]) => onchange(stored({ ...table, rows }));
  const blank = () => table.columns.map((c) => (c.name === 'right' ? 'view' : c.type === 'string' ? '' : null));

  function edit(row: number, column: number, text: string) {
    const type = table.columns[column]?.type;
    let value: unknown = text === '' && type !== 'string' ? null : text;
    if (type === 'float64' && String(Number(text)) === text) value = Number(text);
    if (type === 'bool' && ['true', 'false'].includes(text)) value = text === 'true';
    setRows(table.rows.map((cells, i) => (i === row ? cells.with(column, value) : cells)));
  }
</script>

<div class="stack tight">
  {#each table.rows as row, r (r)}
    <div class="row">
      {#each table.columns as column, c (c)}
        {const options = $derived(controlOf('', column.name).choices)}
        {const label = $derived(`${caption(column.name)}, row ${r + 1}`)}
        {#if column.name === 'related' && column.type === 'bool'}
          <label class="choice" title="Also the alerts, checks and maintenance of what the pattern matches">
            <input
              type="checkbox"
              aria-label={label}
              {disabled}
              checked={row[c] === true}
              onchange={(e) => edit(r, c, String(e.currentTarget.checked))}
            />Related
          </label>
        {:else if column.name === 'role'}
          <div style:flex="0 0 40%">
            <Choice
              control={{ setting: 'role', kinds: ['role'], syntax: 'name' }}
              kind=""
              site="/"
              value={String(row[c] ?? '')}
              optional={false}
              attributes={{ 'aria-label': label, disabled }}
              onchange={(role) => edit(r, c, role)}
            />
          </div>
        {:else if options}
          <select
            class="input fit"
            aria-label={label}
            {disabled}
            value={row[c]}
            onchange={(e) => edit(r, c, e.currentTarget.value)}
          >
            {#each options as option (option)}<option>{option}</option>{/each}
          </select>
        {:else}
          <input
            class="input mono"
            aria-label={label}
            {disabled}
            value={row[c] ?? ''}
            placeholder={column.name === 'pattern' ? '/sites/berlin/**' : column.name}
            oninput={(e) => edit(r, c, e.currentTarget.value)}
          />
        {/if}
      {/each}
      {#if !disabled}
        <button
          type="button"
          class="button quiet icon"
          aria-label="Move row {r + 1} up"
          disabled={r === 0}
          onclick={() => setRows(table.rows.toSpliced(r, 1).toSpliced(r - 1, 0, row))}
        >
          <Icon name="up" />
        </button>
        <button
          type="button"
          class="button quiet icon"
          aria-label="Remove row {r + 1}"
          onclick={() => setRows(table.rows.toSpliced(r, 1))}
        >
          <Icon name="close" />
        </button>
      {/if}
    </div>
  {/each}
  {#if !disabled}
    <div>
      <button type="button" class="button compact" onclick={() => setRows([...table.rows, blank()])}>
        <Icon name="add" size={13} />Add row
      </button>
    </div>
  {:else if table.rows.length === 0}
    <span class="muted">No rows</span>
  {/if}
</div>
