<!-- Scans a subnet or a list of addresses from a node, and adds the machines that the user ticks. -->
<script lang="ts">
  import { Action, Resource } from '../../api/resource.svelte';
  import { apply } from '../../api/tree';
  import type { Edit } from '../../api/types';
  import { join, lineage } from '../../format/paths';
  import { plural } from '../../format/words';
  import SitePicker from '../../forms/SitePicker.svelte';
  import { openDialog, toast } from '../../state/overlays.svelte';
  import { useSites } from '../../state/overview.svelte';
  import { session } from '../../state/session.svelte';
  import Dialog from '../../ui/Dialog.svelte';
  import { loadDevices } from './devices';
  import DiscoverDialog from './DiscoverDialog.svelte';
  import FolderPicker from './FolderPicker.svelte';
  import { createFolder, folderAt, rootOf } from './folders';
  import Machines from './Machines.svelte';
  import { scan, type Machine, type Scan } from './propose';
  import ScanProgress from './ScanProgress.svelte';

  let { site, addresses = '', close }: { site: string; addresses?: string; close: () => void } = $props();

  const id = $props.id();
  const sites = useSites();
  const action = new Action();
  const mayAdd = (at: string) => session.can(join(at, 'devices', 'new'), 'configure');
  // The engineer of one site starts there.
  $effect(() => {
    if (!mayAdd(site)) site = sites.remote.find(({ path }) => mayAdd(path))?.path ?? site;
  });

  let community = $state('');
  let result = $state.raw<Scan>();
  let ticked = $state.raw<Machine[]>([]);
  let destination = $state({ folder: '', added: '' });

  const root = $derived(join(site, 'devices'));
  const present = new Resource(async (signal) => {
    const wanted = root;
    return (await loadDevices('', signal, false)).filter(({ path }) => rootOf(path) === wanted);
  });
  const count = (outcome: string) => result?.machines.filter((machine) => machine.outcome === outcome).length ?? 0;

  async function find() {
    result = await scan(site, addresses, community ? { community } : {});
    ticked = result.machines.filter((machine) => machine.outcome === 'new');
    destination.folder = '';
  }

  async function add() {
    const folder = await folderAt(root, destination);
    const taken = new Set(present.value?.flatMap(({ path }) => lineage(path)));
    const edits = ticked.map(({ name, kind, label, settings }): Edit => {
      let path = join(folder.path, name);
      for (let n = 2; taken.has(path); n++) path = join(folder.path, `${name}-${n}`);
      taken.add(path);
      return { path, create: { kind, label, texts: settings } };
    });

    await createFolder(folder);
    await apply(edits);
    toast(`Added ${plural(edits.length, 'device')}`);
    close();
  }

  function searchByKind() {
    openDialog(DiscoverDialog, {
      site,
      subnet: addresses
        .trim()
        .split(/\s*[,\n]\s*/)
        .join(),
    });
    close();
  }
</script>

<Dialog
  help="form/scan"
  title="Scan for devices"
  submit={result ? `Add ${plural(ticked.length, 'device')}` : 'Scan'}
  onsubmit={result ? add : find}
  disabled={result ? !ticked.length : !addresses.trim()}
  wide={Boolean(result)}
  {action}
  {close}
>
  {#if result}
    {#if result.ended !== 'complete'}
      <p class="notice" data-tone="warning" role="alert">
        The scan {result.ended === 'deadline' ? 'ran out of time' : 'was stopped'}. Of {result.total} addresses,
        {result.total - result.done} were not tried.
      </p>
    {/if}
    <p class="soft" role="status">
      Tried {plural(result.done, 'address', 'addresses')}: {count('new')} new, {count('monitored')} monitored already{count(
        'silent',
      )
        ? `, ${count('silent')} without an answer`
        : ''}.
    </p>
    {#if result.machines.length}
      <Machines machines={result.machines} bind:ticked />
      <FolderPicker devices={present.value ?? []} bind:destination />
    {:else}
      <p>Nothing answers there. Check the addresses, the SNMP community, and that this node can reach them.</p>
    {/if}
  {:else}
    <div class="field">
      <label for={id}>Addresses</label>
      <textarea
        {id}
        class="input mono"
        rows="5"
        placeholder="e.g. 10.0.4.0/24 or https://shop.example.com"
        autocapitalize="off"
        spellcheck="false"
        aria-describedby="{id}-hint"
        bind:value={addresses}></textarea>
      <span class="hint" id="{id}-hint">
        A subnet, or a pasted list of addresses, host names and URLs. At most 4,096.
      </span>
    </div>
    {#if sites.remote.length}<SitePicker
        bind:site
        label="Scan from node"
        offers={(at) => at === site || mayAdd(at)}
      />{/if}
    <label class="field">
      <span>SNMP community</span>
      <input
        class="input"
        type="password"
        autocomplete="new-password"
        placeholder="Only if it is not “public”"
        bind:value={community}
      />
    </label>
    {#if action.busy}<ScanProgress folder={root} />{/if}
  {/if}
  {#snippet footer()}
    <button
      type="button"
      class="button"
      disabled={action.busy}
      onclick={result ? () => (result = undefined) : searchByKind}
    >
      {result ? 'Back' : 'BACnet or one kind…'}
    </button>
  {/snippet}
</Dialog>
