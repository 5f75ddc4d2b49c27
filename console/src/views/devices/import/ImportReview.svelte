<!-- The details of a planned import: problems, warnings, devices in other folders, and updates. -->
<script lang="ts">
  import { base } from '../../../format/paths';
  import { capital, plural } from '../../../format/words';
  import { openDialog } from '../../../state/overlays.svelte';
  import { folderIn } from '../folders';
  import MoveDialog from '../MoveDialog.svelte';
  import { grouped, type Note } from './notes';
  import type { Plan } from './plan';
  import { foldersAbove } from './steps';

  /** `reveals` scrolls to the problems, which would disturb a user who is choosing the roles of columns. */
  let { plan, folder, reveals }: { plan: Plan; folder: string; reveals: boolean } = $props();

  const { problems, warnings, refused } = $derived(plan.notes);
  const updates = $derived(plan.steps.filter((step) => step.edit?.change));
  const misplaced = $derived(plan.steps.filter((step) => step.to));

  function reveal(element: Element) {
    if (reveals) element.scrollIntoView({ block: 'center' });
  }

  function moveMisplaced() {
    const paths = misplaced.flatMap(({ to }) => to ?? []);
    openDialog(MoveDialog, { devices: misplaced, folders: foldersAbove(paths, plan.places) });
  }
</script>

{#snippet noted(heading: string, notes: Note[])}
  {#if notes.length}
    <!-- svelte-ignore a11y_no_noninteractive_tabindex (it scrolls) -->
    <div class="boxed" tabindex="0">
      <table class="table" aria-label="{heading}s">
        <thead><tr><th>Rows</th><th>{heading}</th></tr></thead>
        <tbody>
          {#each grouped(notes) as { rows, text } (text)}
            <tr><th scope="row" class="number rows">{rows}</th><td class="prose wide">{capital(text)}</td></tr>
          {/each}
        </tbody>
      </table>
    </div>
  {/if}
{/snippet}

{#if refused.size}
  <p class="notice" data-tone="critical" role="alert" {@attach reveal}>
    {plural(refused.size, 'row')} cannot be imported. Correct the file and choose it again{plan.steps.some(
      (s) => s.edit,
    )
      ? ', or import only the other rows. No device is removed'
      : ''}.
  </p>
{/if}
{@render noted('Problem', problems)}
{@render noted(
  'Warning',
  warnings.filter(({ line }) => !refused.has(line)),
)}
{#if misplaced.length}
  <div class="notice" data-tone="warning">
    <p class="grow">The list names another folder for {plural(misplaced.length, 'device')}. Importing moves none.</p>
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
            <td class="prose wide">{changes.join(', ')}</td>
          </tr>
        {/each}
      </tbody>
    </table>
  </div>
{/if}

<style>
  .wide {
    width: 100%;
  }
  .table .rows {
    min-width: 110px;
    white-space: normal;
  }
</style>
