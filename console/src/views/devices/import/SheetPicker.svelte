<!-- Lets the user choose a CSV or Excel file, and its encoding or its sheet where the file leaves that open. -->
<script lang="ts">
  import { asProblem, type Problem } from '../../../api/http';
  import { Resource } from '../../../api/resource.svelte';
  import type { Spreadsheet } from '../../../api/types';
  import Failure from '../../../ui/Failure.svelte';
  import Icon from '../../../ui/Icon.svelte';
  import { affectedLines, ENCODINGS, readSheet } from './file';

  /** `onread` gets no table while there is none to import. */
  let { hint, onread }: { hint: string; onread: (table?: Spreadsheet) => void } = $props();

  const PREVIEW = 3;
  let file = $state.raw<File>();
  let choices = $state({ encoding: '', sheet: '' });
  let sheets = $state.raw<string[]>([]);
  let asksEncoding = $state(false);
  let asksSheet = $state(false);
  let problem = $state.raw<Problem>();
  let reading = new AbortController();

  const affected = new Resource(async () => {
    const { encoding } = choices;
    return file && asksEncoding ? affectedLines(await file.bytes(), encoding, PREVIEW) : [];
  });

  function open(picked: File | undefined) {
    file = picked;
    choices = { encoding: '', sheet: '' };
    [sheets, asksEncoding, asksSheet] = [[], false, false];
    void read();
  }

  async function read() {
    reading.abort();
    const { signal } = (reading = new AbortController());
    problem = undefined;
    onread();
    if (!file) return;

    try {
      const table = await readSheet(file, choices, signal);
      if (signal.aborted) return;
      sheets = table.sheets ?? [];
      if (table.columns.length) onread(table);
      else asksSheet = true;
    } catch (error) {
      if (signal.aborted) return;
      problem = asProblem(error);
      asksEncoding ||= problem.field === 'encoding';
    }
  }
</script>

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
  {#if !file}<span class="hint">{hint}</span>{/if}
</label>
<Failure {problem} />
{#if sheets.length > 1}
  <label class="field">
    <span>Sheet</span>
    <select class="input" bind:value={choices.sheet} onchange={read}>
      <option value="">{asksSheet ? 'Choose one: several hold a table' : 'The one that holds a table'}</option>
      {#each sheets as name (name)}<option value={name}>{name}</option>{/each}
    </select>
  </label>
{/if}
{#if asksEncoding}
  <div class="columns">
    <label class="field">
      <span>Encoding</span>
      <select class="input" bind:value={choices.encoding} onchange={read}>
        <option value="">Choose the one in which the lines read right</option>
        {#each ENCODINGS as [name, region] (name)}<option value={name}>{region} ({name})</option>{/each}
      </select>
    </label>
    <ul aria-label="Affected lines">
      {#each affected.value ?? [] as { line, text } (line)}
        <li class="clip"><span class="soft">Line {line}:</span> <bdi>{text}</bdi></li>
      {/each}
    </ul>
  </div>
{/if}

<style>
  ul {
    align-self: end;
    min-width: 0;
    margin: 0;
    padding: 0;
  }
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
</style>
