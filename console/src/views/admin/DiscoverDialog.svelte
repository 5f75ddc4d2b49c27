<!-- Scans a subnet from a node, shows what answered, and adds it on request. -->
<script lang="ts">
  import { Readings } from '../../api/readings.svelte';
  import { Action } from '../../api/resource.svelte';
  import { byName, call, isTable, records } from '../../api/tree';
  import type { Value } from '../../api/types';
  import { join } from '../../format/paths';
  import { plural } from '../../format/words';
  import SitePicker from '../../forms/SitePicker.svelte';
  import { toastFailure } from '../../state/overlays.svelte';
  import DataTable from '../../ui/DataTable.svelte';
  import Dialog from '../../ui/Dialog.svelte';

  let { site, close }: { site: string; close: () => void } = $props();

  const HINT_COLUMNS = ['name', 'value'].map((name) => ({ name, type: 'string' }));

  const id = $props.id();
  const action = new Action();
  let subnet = $state('');
  let kinds = $state('');
  let community = $state('');
  let port = $state<number | null>(null);
  let results = $state.raw<Record<string, Value>>();
  let added = $state(false);

  const folder = $derived(join(site, 'devices'));
  const readings = new Readings(() => (action.busy ? [folder] : []));
  const progress = (name: string) => Number(readings.get(folder, `discovery_${name}`)?.value ?? 0);
  const fresh = $derived(records(results?.found).filter((row) => !row.device).length);

  async function scan() {
    const create = Boolean(results);
    const texts = Object.fromEntries(Object.entries({ subnet, kinds, community }).filter(([, text]) => text));
    const values: Record<string, Value> = { create };
    // Drivers use only the port of this hint.
    if (port) values.hints = { columns: HINT_COLUMNS, rows: [['address', `0.0.0.0:${port}`]] };
    results = byName((await call(`${folder}:discover`, { texts, values })).results);
    added = create;
  }
</script>

<Dialog
  title="Discover devices"
  submit={results ? `Add ${plural(fresh, 'device')}` : 'Scan'}
  onsubmit={results && (added || !fresh) ? undefined : scan}
  wide={Boolean(results)}
  {action}
  {close}
>
  {#if results}
    <p class="soft" role="status">
      Asked {results.done} of {results.total} addresses and found {plural(records(results.found).length, 'device')}. {results.problems}
    </p>
    {#if isTable(results.found)}<DataTable
        table={results.found}
        only={['address', 'kind', 'profile', 'name', 'device', 'problem']}
        label="Devices found"
        boxed
      />{/if}
  {:else}
    <SitePicker bind:site label="Scan from node" />
    <label class="field">
      <span>Addresses</span><input
        class="input mono"
        required
        placeholder="e.g. 10.0.4.0/24"
        bind:value={subnet}
      /><span class="hint">Subnets, ranges or addresses, separated by commas. At most 4,096.</span>
    </label>
    <div class="columns">
      <label class="field">
        <span>Kinds</span><input class="input" placeholder="All that can be found" bind:value={kinds} />
      </label>
      <label class="field">
        <span>SNMP community</span><input
          class="input"
          type="password"
          autocomplete="new-password"
          bind:value={community}
        />
      </label>
    </div>
    <div class="field">
      <label for="{id}-port">Port</label>
      <input id="{id}-port" class="input" type="number" min="1" max="65535" placeholder="Optional" bind:value={port} />
      <span class="hint">For SNMP, which otherwise uses 161, and for TCP, which needs one.</span>
    </div>
  {/if}
  {#if action.busy}
    <div class="row">
      <progress class="grow" aria-label="Scan" max={progress('total') || 1} value={progress('done')}></progress>
      <span class="number muted">{progress('found')} found</span>
      <button
        type="button"
        class="button compact"
        onclick={() => call(`${folder}:cancel_discovery`).catch(toastFailure)}
      >
        Stop
      </button>
    </div>
  {/if}
  {#snippet footer()}
    {#if results && !action.busy}<button type="button" class="button" onclick={() => (results = undefined)}>
        Back
      </button>{/if}
  {/snippet}
</Dialog>

<style>
  progress {
    accent-color: var(--accent-solid);
  }
</style>
