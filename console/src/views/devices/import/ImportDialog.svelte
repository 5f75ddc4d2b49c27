<!-- Imports devices from a spreadsheet in one commit for each node. Those that exist are updated. -->
<script lang="ts">
  import { newBatch, type Batch } from '../../../api/batch';
  import { asProblem } from '../../../api/http';
  import { Action, Resource } from '../../../api/resource.svelte';
  import { apply, kinds } from '../../../api/tree';
  import type { Edit, Spreadsheet } from '../../../api/types';
  import { join } from '../../../format/paths';
  import { plural } from '../../../format/words';
  import SitePicker from '../../../forms/SitePicker.svelte';
  import { toast } from '../../../state/overlays.svelte';
  import { useSites } from '../../../state/overview.svelte';
  import Dialog from '../../../ui/Dialog.svelte';
  import Failure from '../../../ui/Failure.svelte';
  import ColumnRoles from './ColumnRoles.svelte';
  import { guess, guessByCells, isAddress, isData, isURL, settingTargets } from './columns';
  import { withoutHeader } from './file';
  import ImportReview from './ImportReview.svelte';
  import { batchesOf, planImport } from './plan';
  import SheetPicker from './SheetPicker.svelte';
  import { editsOf } from './steps';

  let { site, close }: { site: string; close: () => void } = $props();

  const sites = useSites();
  const action = new Action();
  const drivers = new Resource(async (signal) => (await kinds(join(site, 'devices'), signal)).filter((k) => k.device));
  let read = $state.raw<Spreadsheet>();
  let hasHeader = $state(true);
  let kind = $state('');
  let chosen = $state.raw<string[]>();

  const sheet = $derived(read && !hasHeader ? withoutHeader(read) : read);
  const folder = $derived(join(site, 'devices'));
  const specs = $derived((drivers.value ?? []).filter((k) => !kind || k.name === kind).flatMap((k) => k.settings));
  const settings = $derived(settingTargets(specs.map((s) => s.name)));
  const needsKind = $derived(!kind && !sheet?.columns.some((header) => header.trim().toLowerCase() === 'kind'));
  const targets = $derived(
    chosen ?? (hasHeader ? guess(read?.columns ?? [], settings, needsKind) : guessByCells(read?.columns ?? [])),
  );
  const isSecret = (target: string) => specs.some((s) => s.name === target && s.secret);
  const ownerOf = (path: string) => sites.of(path)?.path;

  function onread(table?: Spreadsheet) {
    [read, chosen, action.problem] = [table, undefined, undefined];
    if (!table) return;
    const namesColumns = guess(table.columns, settings, needsKind).some(Boolean);
    hasHeader = !table.columns.some(isData) && (namesColumns || !table.columns.some(isAddress));
    if (table.columns.some(isURL)) kind ||= 'http';
  }

  const planning = new Resource(async (signal) => {
    const kinds = drivers.value;
    return sheet && kinds && planImport({ sheet, targets, folder, kinds, kind }, ownerOf, signal);
  });
  const plan = $derived(planning.problem ? undefined : planning.value);
  const steps = $derived(plan?.steps ?? []);
  const added = $derived(steps.filter((step) => step.edit?.create).length);
  const updated = $derived(steps.filter((step) => step.edit?.change).length);
  const unchanged = $derived(steps.length - added - updated);
  const skipped = $derived(plan?.notes.refused.size ?? 0);
  const verb = $derived(
    updated
      ? `${added ? `Add ${added} and update` : 'Update'} ${plural(updated, 'device')}`
      : `Import${added ? ` ${plural(added, 'device')}` : ''}`,
  );

  /** `outcome` says what a refusal leaves behind. The plan is then made anew, and lists the rows. */
  async function send(edits: Edit[], dryRun: boolean, outcome: string, headers?: Batch) {
    await apply(edits, dryRun, headers).catch((error) => {
      const problem = asProblem(error);
      if (problem.refusals.size) problem.message += `. ${outcome}`;
      throw problem;
    });
  }

  /** If the rows belong to several nodes, all check theirs again before any is changed. */
  async function submit() {
    if (!plan) return;
    const { places } = plan;
    const stayed = steps.filter((step) => step.to).length;
    const summary = [
      `Imported ${plural(added, 'device')}${updated ? ` and updated ${updated}` : ''}`,
      skipped && `Skipped ${plural(skipped, 'row')}`,
      stayed && `${plural(stayed, 'device')} stayed in another folder than the list names`,
    ];

    const batches = batchesOf(steps, ownerOf).map((batch) => editsOf(batch, places));
    const nothing = 'Nothing was imported.';
    if (batches.length > 1) for (const batch of batches) await send(batch, true, nothing);
    const headers = newBatch(batches.length);
    for (const [i, batch] of batches.entries())
      await send(batch, false, i ? `The rows of ${plural(i, 'other node')} were imported.` : nothing, headers);
    toast(summary.filter(Boolean).join('. '));
    close();
  }
</script>

<Dialog
  help="form/import"
  title="Import devices"
  submit={skipped && added + updated ? `${verb}, skip ${plural(skipped, 'row')}` : verb}
  onsubmit={submit}
  disabled={!added && !updated}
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
  <SheetPicker hint="One device a row, with columns such as name, address, folder and tags." {onread} />
  {#if sheet}
    <label class="row">
      <input type="checkbox" bind:checked={hasHeader} onchange={() => (chosen = undefined)} />
      The first row names the columns, and is not a device
    </label>
    <ColumnRoles {sheet} {targets} {settings} {isSecret} onchange={(all) => (chosen = all)} />
    <Failure problem={drivers.problem ?? planning.problem} />
    {#if plan}
      {#if sites.of(site)?.stale}
        <p class="notice" data-tone="warning">The site is unreachable: this compares with its last known settings.</p>
      {/if}
      <ImportReview {plan} {folder} reveals={!chosen} />
      {#if steps.length > added}
        <p class="soft">Empty cells, other settings and devices that are not listed stay as they are.</p>
      {/if}
    {/if}
  {/if}
  {#snippet footer()}
    {#if sheet && !drivers.problem && !planning.problem}
      {const rows = $derived(plural(sheet.rows.length, 'row'))}
      <p role="status" class="small">
        {#if plan}
          {rows}: {added} new, {updated} to update, {unchanged} unchanged{skipped ? `, ${skipped} with problems` : ''}.
        {:else}
          Checking {rows}…
        {/if}
      </p>
    {/if}
  {/snippet}
</Dialog>
