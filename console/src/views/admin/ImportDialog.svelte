<!-- Imports devices from a spreadsheet in one commit: all rows, or none. Those that exist are updated. -->
<script lang="ts">
  import { asProblem } from '../../api/http';
  import { Action, Resource } from '../../api/resource.svelte';
  import { apply, children, kinds } from '../../api/tree';
  import { join } from '../../format/paths';
  import { caption, plural } from '../../format/words';
  import { readStored } from '../../forms/changes';
  import SitePicker from '../../forms/SitePicker.svelte';
  import { toast } from '../../state/overlays.svelte';
  import { useSites } from '../../state/overview.svelte';
  import Dialog from '../../ui/Dialog.svelte';
  import Failure from '../../ui/Failure.svelte';
  import Icon from '../../ui/Icon.svelte';
  import { guess, OWN, readSheet, toDevices, toStep, type Sheet } from './spreadsheet';

  let { site, close }: { site: string; close: () => void } = $props();

  const PREVIEW = 6;
  const REFUSALS = 3;
  const sites = useSites();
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

  /** The comparison of the rows with the devices that exist. */
  const plan = new Resource(async (signal) => {
    if (!sheet || !drivers.value) return undefined;
    const folder = join(site, 'devices');
    const listed = toDevices(sheet, targets, folder, kind, drivers.value);
    const present = new Set(
      await pathsIn(folder, signal).catch((error) =>
        asProblem(error).kind === 'not-found' ? [] : Promise.reject(error),
      ),
    );
    const stored = await readStored(
      listed.map(({ path }) => path).filter((path) => present.has(path)),
      signal,
    );
    return listed.map((device) => toStep(device, stored.get(device.path)));
  });
  const steps = $derived(plan.problem ? [] : (plan.value ?? []));
  const added = $derived(steps.filter((step) => step.edit?.create).length);
  const updates = $derived(steps.filter((step) => step.edit?.change));
  const unchanged = $derived(steps.length - added - updates.length);

  async function pathsIn(folder: string, signal: AbortSignal): Promise<string[]> {
    const paths: string[] = [];
    let after: string | undefined;
    do {
      const page = await children(folder, { after }, signal);
      paths.push(...page.children.map((child) => child.path));
      after = page.next;
    } while (after);
    return paths;
  }

  async function submit() {
    const sent = steps.filter((step) => step.edit);
    const summary = `Imported ${plural(added, 'device')}${updates.length ? ` and updated ${updates.length}` : ''}`;
    await apply(sent.flatMap((step) => step.edit ?? [])).catch((error) => {
      const problem = asProblem(error);
      const refused = [...problem.refusals].map(([i, text]) => `Row ${sent[i]?.line}: ${text}`);
      const more = refused.length > REFUSALS ? ' More rows were refused.' : '';
      if (refused.length) problem.message = `${refused.slice(0, REFUSALS).join('. ')}.${more} Nothing was imported.`;
      throw problem;
    });
    toast(summary);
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
    {#if updates.length}
      <div class="boxed">
        <table class="table" aria-label="Updates">
          <thead><tr><th>Row</th><th>Device</th><th>Changes</th></tr></thead>
          <tbody>
            {#each updates as { line, path, changes } (line)}
              <tr>
                <td class="number">{line}</td>
                <th scope="row">{path.slice(path.lastIndexOf('/') + 1)}</th>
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
