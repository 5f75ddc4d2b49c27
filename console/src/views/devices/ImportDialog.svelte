<!-- Imports devices from a spreadsheet in one commit for each node. Those that exist are updated. -->
<script lang="ts">
  import { newBatch, type Batch } from '../../api/batch';
  import { asProblem } from '../../api/http';
  import { Action, Resource } from '../../api/resource.svelte';
  import { apply, kinds } from '../../api/tree';
  import { base, join } from '../../format/paths';
  import { caption, plural } from '../../format/words';
  import { readStored } from '../../forms/changes';
  import SitePicker from '../../forms/SitePicker.svelte';
  import { openDialog, toast } from '../../state/overlays.svelte';
  import { useSites } from '../../state/overview.svelte';
  import Dialog from '../../ui/Dialog.svelte';
  import Failure from '../../ui/Failure.svelte';
  import Icon from '../../ui/Icon.svelte';
  import { loadDevices } from './devices';
  import { guess, guessByCells, isAddress, isData, isURL, OWN, settingTargets } from './columns';
  import { entriesOf, folderIn } from './folders';
  import MoveDialog from './MoveDialog.svelte';
  import { Places } from './naming';
  import {
    foldersAbove,
    followMoves,
    readSheet,
    toDevices,
    toStep,
    withFolders,
    withoutHeader,
    type Sheet,
    type Step,
  } from './spreadsheet';

  let { site, close }: { site: string; close: () => void } = $props();

  const PREVIEW = 6;
  const REFUSALS = 3;
  const sites = useSites();
  const action = new Action();
  const drivers = new Resource(async (signal) => (await kinds(join(site, 'devices'), signal)).filter((k) => k.device));
  let file = $state.raw<File>();
  let read = $state.raw<Sheet>();
  let hasHeader = $state(true);
  let kind = $state('');
  let chosen = $state<Record<number, string>>({});

  const sheet = $derived(read && !hasHeader ? withoutHeader(read) : read);
  const folder = $derived(join(site, 'devices'));
  const specs = $derived((drivers.value ?? []).filter((k) => !kind || k.name === kind).flatMap((k) => k.settings));
  const settings = $derived(settingTargets(specs.map((s) => s.name)));
  const needsKind = $derived(!kind && !sheet?.columns.some((header) => header.trim().toLowerCase() === 'kind'));
  const guessed = $derived(
    hasHeader ? guess(read?.columns ?? [], settings, needsKind) : guessByCells(read?.columns ?? []),
  );
  const targets = $derived(guessed.map((target, i) => chosen[i] ?? target));
  const skipped = $derived(sheet?.columns.filter((_, i) => !targets[i]) ?? []);
  const isSecret = (target?: string) => specs.some((s) => s.name === target && s.secret);

  function open(picked: File | undefined) {
    [file, read, chosen] = [picked, undefined, {}];
    if (!picked) return;
    void action.run(async () => {
      read = await readSheet(picked);
      const namesColumns = guess(read.columns, settings, needsKind).some(Boolean);
      hasHeader = !read.columns.some(isData) && (namesColumns || !read.columns.some(isAddress));
      if (read.columns.some(isURL)) kind ||= 'http';
    });
  }

  /** The comparison of the rows with the devices that exist. */
  const plan = new Resource(async (signal) => {
    if (!sheet || !drivers.value) return undefined;
    const places = new Places((parent) => entriesOf(parent, signal));
    const rows = await toDevices(sheet, targets, folder, kind, drivers.value, places);
    const present = new Map((await loadDevices('', signal, false)).map((device) => [device.path, device]));
    const listed = followMoves(rows, present);
    const stored = await readStored(
      listed.map(({ path }) => path).filter((path) => present.has(path)),
      signal,
    );
    return { places, steps: listed.map((device) => toStep(device, stored.get(device.path), present.get(device.path))) };
  });
  const steps = $derived(plan.problem ? [] : (plan.value?.steps ?? []));
  const added = $derived(steps.filter((step) => step.edit?.create).length);
  const updates = $derived(steps.filter((step) => step.edit?.change));
  const misplaced = $derived(steps.filter((step) => step.to));
  const unchanged = $derived(steps.filter((step) => !step.edit && !step.to).length);

  function moveMisplaced() {
    const paths = misplaced.flatMap(({ to }) => to ?? []);
    openDialog(MoveDialog, { devices: misplaced, folders: plan.value && foldersAbove(paths, plan.value.places) });
  }

  /** `outcome` says what a refusal leaves behind. */
  async function send(batch: Step[], dryRun: boolean, outcome: string, headers?: Batch) {
    const edits = batch.flatMap((step) => step.edit ?? []);
    await apply(edits, dryRun, headers).catch((error) => {
      const problem = asProblem(error);
      const refused = [...problem.refusals].map(([i, text]) => `Row ${batch[i]?.line}: ${text}`);
      const more = refused.length > REFUSALS ? ' More rows were refused.' : '';
      if (refused.length) problem.message = `${refused.slice(0, REFUSALS).join('. ')}.${more} ${outcome}`;
      throw problem;
    });
  }

  /** If the rows belong to several nodes, all check theirs before any is changed. */
  async function submit() {
    const summary = `Imported ${plural(added, 'device')}${updates.length ? ` and updated ${updates.length}` : ''}`;
    const stayed = misplaced.length;
    const sent = plan.value ? withFolders(steps, plan.value.places).filter((step) => step.edit) : [];
    const batches = [...Map.groupBy(sent, (step) => sites.of(step.path)?.path).values()];
    const nothing = 'Nothing was imported.';
    if (batches.length > 1) for (const batch of batches) await send(batch, true, nothing);
    const headers = newBatch(batches.length);
    for (const [i, batch] of batches.entries())
      await send(batch, false, i ? `The rows of ${plural(i, 'other node')} were imported.` : nothing, headers);
    toast(stayed ? `${summary}. ${plural(stayed, 'device')} stayed in another folder than the list names` : summary);
    close();
  }
</script>

<Dialog
  help="form/import"
  title="Import devices"
  submit={updates.length
    ? `${added ? `Add ${added} and update` : 'Update'} ${plural(updates.length, 'device')}`
    : `Import${added ? ` ${plural(added, 'device')}` : ''}`}
  onsubmit={submit}
  disabled={!added && !updates.length}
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
    <span class="hint">One device a row, with columns such as name, address, folder and tags.</span>
  </label>
  {#if sheet}
    <label class="row">
      <input type="checkbox" bind:checked={hasHeader} onchange={() => (chosen = {})} />
      The first row names the columns, and is not a device
    </label>
    {#if read && read.rows[0]?.line !== 2}
      <p class="notice wrap" data-tone="warning">
        Reading begins at the row with “{read.columns[0]}”. Any text above it is taken for a title, and left out.
      </p>
    {/if}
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
      {targets.includes('@path') ? 'A whole path also decides the node.' : ''}
    </p>
    <Failure problem={plan.problem} />
    {#if steps.length}
      <p role="status">
        <strong>{added} new, {updates.length} to update, {unchanged} unchanged.</strong>
        {#if steps.length > added}
          <span class="soft">Empty cells, other settings and devices that are not listed stay as they are.</span>
        {/if}
      </p>
      {#if sites.of(site)?.stale}
        <p class="notice" data-tone="warning">The site is unreachable: this compares with its last known settings.</p>
      {/if}
    {/if}
    {#if misplaced.length}
      <div class="notice" data-tone="warning">
        <p class="grow">
          The list names another folder for {plural(misplaced.length, 'device')}. Importing moves none.
        </p>
        <button type="button" class="button" onclick={moveMisplaced}> Move… </button>
      </div>
      <div class="boxed">
        <table class="table" aria-label="Other folders">
          <thead><tr><th>Row</th><th>Device</th><th>Is in</th><th>The list says</th></tr></thead>
          <tbody>
            {#each misplaced as { line, path, to = '' } (line)}
              <tr>
                <td class="number">{line}</td>
                <th scope="row">{base(path)}</th>
                <td>{folderIn(path) || 'No folder'}</td>
                <td>{folderIn(to) || 'No folder'}</td>
              </tr>
            {/each}
          </tbody>
        </table>
      </div>
    {/if}
    {#if updates.length}
      <div class="boxed">
        <table class="table" aria-label="Updates">
          <thead><tr><th>Row</th><th>Device</th><th>Changes</th></tr></thead>
          <tbody>
            {#each updates as { line, path, changes } (line)}
              <tr>
                <td class="number">{line}</td>
                <th scope="row">{path.startsWith(`${folder}/`) ? path.slice(folder.length + 1) : path}</th>
                <td class="changes">{changes.join(', ')}</td>
              </tr>
            {/each}
          </tbody>
        </table>
      </div>
    {/if}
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
  .changes {
    width: 100%;
    white-space: normal;
  }
  th .field {
    min-width: 120px;
    padding-block: 8px;
  }
  th select {
    color: var(--text);
  }
</style>
