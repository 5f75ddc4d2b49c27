<!-- Shows the first rows of a table with the role of each column, and says what is left out. -->
<script lang="ts">
  import type { Spreadsheet } from '../../../api/types';
  import { plural } from '../../../format/words';
  import { assign, OWN, targetTitle } from './columns';
  import { ranges } from './notes';

  interface Props {
    sheet: Spreadsheet;
    targets: string[];
    settings: string[];
    isSecret: (target: string) => boolean;
    onchange: (targets: string[]) => void;
  }
  let { sheet, targets, settings, isSecret, onchange }: Props = $props();

  const PREVIEW = 4;
  const QUOTED = 5;
  const names = $derived(sheet.columns.map((header, i) => header || `Column ${i + 1}`));
  const used = $derived(targets.flatMap((target, i) => (target ? `“${names[i]}” for ${targetTitle(target)}` : [])));
  const skipped = $derived(names.filter((_, i) => !targets[i]).map((name) => `“${name}”`));
  const leftOut = $derived((sheet.left_out ?? []).toSorted((a, b) => a.line - b.line));
  // In a row that does not fit, a secret may have slipped into any column.
  const preview = $derived(sheet.rows.filter(({ misfit }) => !misfit).slice(0, PREVIEW));
</script>

<div class="boxed">
  <table class="table" aria-label="First rows">
    <thead>
      <tr>
        {#each names as name, i (i)}
          <th>
            <label class="field">
              <span>{name}</span>
              <select
                class="input"
                value={targets[i]}
                onchange={(e) => onchange(assign(targets, i, e.currentTarget.value))}
              >
                <option value="">Leave out</option>
                {#each Object.entries(OWN) as [value, label] (value)}<option {value}>{label}</option>{/each}
                <optgroup label="Settings">
                  {#each settings as value (value)}<option {value}>{targetTitle(value)}</option>{/each}
                </optgroup>
              </select>
            </label>
          </th>
        {/each}
      </tr>
    </thead>
    <tbody>
      {#each preview as { line, cells } (line)}
        <tr>
          {#each targets as target, i (i)}
            <td class={{ muted: !target }}>{cells[i] && isSecret(target) ? '••••••' : cells[i]}</td>
          {/each}
        </tr>
      {/each}
    </tbody>
  </table>
</div>
<p class="hint">
  {sheet.rows.length > preview.length ? `${preview.length} of ${plural(sheet.rows.length, 'row')} are shown.` : ''}
  Columns used: {used.join(', ') || 'none'}. Columns left out: {skipped.join(', ') || 'none'}.
  {targets.includes('@path') ? 'A whole path also decides the node.' : ''}
</p>
{#if leftOut.length}
  <div class="notice" data-tone="warning">
    <div>
      <p>Lines that are left out, as they are not part of the table: {ranges(leftOut.map(({ line }) => line))}.</p>
      {#each leftOut.slice(0, QUOTED) as { line, cells } (line)}
        <p class="soft">Line {line}: {cells[0]?.slice(0, 100)}</p>
      {/each}
    </div>
  </div>
{/if}

<style>
  th .field {
    min-width: 120px;
    padding-block: 8px;
  }
  th select {
    color: var(--text);
  }
</style>
