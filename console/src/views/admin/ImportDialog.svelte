<!-- Imports devices from a spreadsheet in one commit: all rows, or none. -->
<script lang="ts">
  import { asProblem } from '../../api/http';
  import { Action, Resource } from '../../api/resource.svelte';
  import { apply, kinds } from '../../api/tree';
  import { join } from '../../format/paths';
  import { caption, plural } from '../../format/words';
  import SitePicker from '../../forms/SitePicker.svelte';
  import { toast } from '../../state/overlays.svelte';
  import Dialog from '../../ui/Dialog.svelte';
  import Icon from '../../ui/Icon.svelte';
  import { guess, OWN, readSheet, toEdits, type Sheet } from './spreadsheet';

  let { site, close }: { site: string; close: () => void } = $props();

  const PREVIEW = 6;
  const action = new Action();
  const drivers = new Resource(async (signal) => (await kinds(join(site, 'devices'), signal)).filter((k) => k.device));
  let file = $state.raw<File>();
  let sheet = $state.raw<Sheet>();
  let kind = $state('');
  let chosen = $state<Record<number, string>>({});

  const specs = $derived((drivers.value ?? []).filter((k) => !kind || k.name === kind).flatMap((k) => k.settings));
  const settings = $derived([...new Set(specs.map((s) => s.name))].sort());
  const needsKind = $derived(!kind && !sheet?.columns.some((header) => header.trim().toLowerCase() === 'kind'));
  const targets = $derived(sheet?.columns.map((header, i) => chosen[i] ?? guess(header, settings, needsKind)) ?? []);
  const skipped = $derived(sheet?.columns.filter((_, i) => !targets[i]) ?? []);
  const isSecret = (target?: string) => specs.some((s) => s.name === target && s.secret);

  function open(picked: File | undefined) {
    [file, sheet, chosen] = [picked, undefined, {}];
    if (picked) void action.run(async () => (sheet = await readSheet(picked)));
  }

  async function submit() {
    if (!sheet) return;
    const edits = toEdits(sheet, targets, join(site, 'devices'), kind, drivers.value ?? []);
    const { rows } = sheet;
    await apply(edits).catch((error) => {
      const problem = asProblem(error);
      const line = rows[edits.findIndex((edit) => edit.path === problem.path)]?.line;
      if (line)
        problem.message = `Row ${line}${problem.field ? `, ${problem.field}` : ''}: ${problem.message}. Nothing was imported.`;
      throw problem;
    });
    toast(`Imported ${plural(edits.length, 'device')}`);
    close();
  }
</script>

<Dialog
  title="Import devices"
  submit={sheet ? `Import ${plural(sheet.rows.length, 'device')}` : 'Import'}
  onsubmit={submit}
  disabled={!sheet?.rows.length}
  wide
  {action}
  {close}
>
  <div class="columns">
    <SitePicker bind:site label="At node" />
    <label class="field">
      <span>Kind</span>
      <select class="input" bind:value={kind}>
        <option value="">From a column of the file</option>{#each drivers.value ?? [] as driver (driver.name)}<option>
            {driver.name}
          </option>{/each}
      </select>
    </label>
  </div>
  <label class="drop">
    <input
      type="file"
      accept=".csv,.tsv,.txt,.xlsx"
      aria-label="Spreadsheet"
      onchange={(e) => {
        open(e.currentTarget.files?.[0]);
        e.currentTarget.value = '';
      }}
    />
    <span class="row"><Icon name="upload" /><strong>{file?.name ?? 'Choose or drop a CSV or Excel file'}</strong></span>
    <span class="hint">One device a row. The first row names the columns, such as name, label and address.</span>
  </label>
  {#if sheet}
    <div class="boxed">
      <table class="table">
        <thead>
          <tr>
            {#each sheet.columns as header, i (i)}
              <th>
                <label class="field">
                  <span>{header}</span>
                  <select class="input" value={targets[i]} onchange={(e) => (chosen[i] = e.currentTarget.value)}>
                    <option value="">Leave out</option>
                    {#each Object.entries(OWN) as [value, label] (value)}<option {value}>{label}</option>{/each}
                    <optgroup label="Settings">
                      {#each settings as value (value)}<option {value}>{caption(value)}</option>{/each}
                    </optgroup>
                  </select>
                </label>
              </th>
            {/each}
          </tr>
        </thead>
        <tbody>
          {#each sheet.rows.slice(0, PREVIEW) as row (row.line)}
            <tr>
              {#each targets as target, i (i)}<td class={{ muted: !target }}>
                  {row.cells[i] && isSecret(target) ? '••••••' : row.cells[i]}
                </td>{/each}
            </tr>
          {/each}
        </tbody>
      </table>
    </div>
    <p class="hint">
      {sheet.rows.length > PREVIEW ? `The first ${PREVIEW} of ${sheet.rows.length} rows.` : ''}
      {skipped.length ? `Left out: ${skipped.join(', ')}.` : ''} If any row is refused, none is imported.
    </p>
  {/if}
</Dialog>

<style>
  .drop {
    position: relative;
    display: grid;
    justify-items: center;
    gap: 4px;
    padding: 20px;
    border: 1px dashed var(--line-strong);
    border-radius: var(--radius-large);
    background: var(--sunken);
    text-align: center;
  }
  .drop:is(:hover, :focus-within) {
    border-color: var(--accent);
  }
  .drop input {
    position: absolute;
    inset: 0;
    width: 100%;
    opacity: 0;
    cursor: pointer;
  }
  th .field {
    min-width: 120px;
    padding-block: 8px;
  }
  th select {
    color: var(--text);
  }
</style>
