<!-- Scans a subnet for devices of given kinds, such as BACnet, and adds them on request. -->
<script lang="ts">
  import { Problem } from '../../api/http';
  import { Action } from '../../api/resource.svelte';
  import { byName, call, isTable, records, textColumns } from '../../api/tree';
  import type { Table, Value } from '../../api/types';
  import { join } from '../../format/paths';
  import { plural } from '../../format/words';
  import SitePicker from '../../forms/SitePicker.svelte';
  import DataTable from '../../ui/DataTable.svelte';
  import Dialog from '../../ui/Dialog.svelte';
  import ScanProgress from './ScanProgress.svelte';

  let { site, subnet = '', close }: { site: string; subnet?: string; close: () => void } = $props();

  type Found = Record<string, string>;

  const COLUMNS = ['address', 'instance', 'name', 'kind', 'profile', 'device', 'problem'];
  const KINDS = ['bacnet', 'dns', 'http', 'ping', 'snmp', 'tcp'];
  const HINT_COLUMNS = textColumns(['name', 'value']);

  const id = $props.id();
  const action = new Action();
  let kinds = $state('');
  let community = $state('');
  let bbmd = $state('');
  let port = $state<number | null>(null);
  let results = $state.raw<Record<string, Value>>();
  let added = $state(false);

  const folder = $derived(join(site, 'devices'));
  const fresh = $derived(records(results?.found).filter((row) => !row.device).length);
  const named = $derived(kinds.split(/[ ,]+/).filter(Boolean));
  const seeks = (kind: string) => named.length === 0 || named.includes(kind);

  /** Many BACnet devices can share an address. Their instances tell them apart. */
  const instanceOf = (row: Found) => (row.kind === 'bacnet' ? /\binstance=(\d+)/.exec(row.settings ?? '')?.[1] : '');
  function withInstances(table: Table): Table {
    const instances = records(table).map(instanceOf);
    return {
      columns: [...table.columns, { name: 'instance', type: 'string' }],
      rows: table.rows.map((row, i) => [...row, instances[i]]),
    };
  }

  /** Empty columns are left out, to leave room for the buttons. */
  const columns = $derived.by(() => {
    const rows = isTable(results?.found) ? records(withInstances(results.found)) : [];
    return COLUMNS.filter((name) => name === 'address' || rows.some((row) => row[name]));
  });

  async function discover(texts: Record<string, string>, create: boolean, instance = '') {
    const filled = (all: Record<string, string>) => Object.entries(all).filter(([, text]) => text);

    // Drivers use only the port of this hint, but most require a host.
    const host = texts.kinds === 'bacnet' ? '' : '0.0.0.0';
    const rows = filled({ address: port ? `${host}:${port}` : '', bbmd: seeks('bacnet') ? bbmd.trim() : '', instance });

    const values: Record<string, Value> = { create };
    if (rows.length) values.hints = { columns: HINT_COLUMNS, rows };
    return byName((await call(`${folder}:discover`, { texts: Object.fromEntries(filled(texts)), values })).results);
  }

  async function scan() {
    const create = Boolean(results);
    results = await discover({ subnet, kinds: named.join(), community: seeks('snmp') ? community : '' }, create);
    added = create;
  }

  /** Discovers one BACnet device again to add it, and replaces its row with the outcome. */
  async function addOne(row: Found) {
    const { found, problems } = await discover({ subnet: row.address ?? '', kinds: 'bacnet' }, true, instanceOf(row));
    const outcome = isTable(found) && found.rows[0];
    if (!outcome)
      throw new Problem({ detail: `Device ${instanceOf(row)} no longer answers`, remedy: String(problems ?? '') });

    const table = results?.found as Table;
    const index = records(table).findIndex((other) => other.settings === row.settings);
    results = { ...results, found: { ...table, rows: table.rows.with(index, outcome) } };
  }
</script>

{#snippet addButton(row: Found)}
  {#if instanceOf(row) && !row.device}
    <button
      type="button"
      class="button compact add"
      aria-label="Add device {instanceOf(row)}"
      disabled={action.busy}
      onclick={() => action.run(() => addOne(row))}
    >
      Add
    </button>
  {/if}
{/snippet}

<Dialog
  help="form/discover"
  title="Scan by kind"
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
        table={withInstances(results.found)}
        only={columns}
        actions={columns.includes('instance') ? addButton : undefined}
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
        <span>Kinds</span><input
          class="input"
          placeholder="All that can be found"
          list="{id}-kinds"
          bind:value={kinds}
        />
      </label>
      <datalist id="{id}-kinds">
        {#each KINDS as kind (kind)}<option value={kind}></option>{/each}
      </datalist>
      <label class="field">
        <span>SNMP community</span><input
          class="input"
          type="password"
          autocomplete="new-password"
          disabled={!seeks('snmp')}
          bind:value={community}
        />
      </label>
    </div>
    <div class="field">
      <label for="{id}-port">Port</label>
      <input id="{id}-port" class="input" type="number" min="1" max="65535" placeholder="Optional" bind:value={port} />
      <span class="hint">By default 161 for SNMP and 47808 for BACnet. TCP needs one.</span>
    </div>
    {#if seeks('bacnet')}
      <div class="field">
        <label for="{id}-bbmd">BBMD</label>
        <input id="{id}-bbmd" class="input" placeholder="Optional" autocapitalize="off" bind:value={bbmd} />
        <span class="hint">
          For BACnet devices on another subnet: the host, or host:port, that forwards broadcasts there.
        </span>
      </div>
    {/if}
  {/if}
  {#if action.busy}<ScanProgress {folder} />{/if}
  {#snippet footer()}
    {#if results && !action.busy}<button type="button" class="button" onclick={() => (results = undefined)}>
        Back
      </button>{/if}
  {/snippet}
</Dialog>

<style>
  /* The button stays in view where the table scrolls sideways. */
  :global(td):has(> .add) {
    position: sticky;
    right: 0;
  }
</style>
