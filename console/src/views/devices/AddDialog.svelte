<!-- Adds a device by its address. Choosing a kind instead leads to that kind's form. -->
<script lang="ts">
  import { Action, Resource } from '../../api/resource.svelte';
  import { create, kinds } from '../../api/tree';
  import { join, slug } from '../../format/paths';
  import CreateDialog from '../../forms/CreateDialog.svelte';
  import KindPicker from '../../forms/KindPicker.svelte';
  import SitePicker from '../../forms/SitePicker.svelte';
  import { openDialog, toast } from '../../state/overlays.svelte';
  import { useSites } from '../../state/overview.svelte';
  import { route } from '../../state/route.svelte';
  import { session } from '../../state/session.svelte';
  import Dialog from '../../ui/Dialog.svelte';
  import Loaded from '../../ui/Loaded.svelte';
  import { addressSetting, deviceForm } from './devices';
  import { propose, titleOf, type Findings } from './propose';
  import ScanDialog from './ScanDialog.svelte';

  let { site, close }: { site: string; close: () => void } = $props();

  const id = $props.id();
  const sites = useSites();
  const mayAdd = (at: string) => session.can(join(at, 'devices', 'new'), 'configure');
  const offers = (at: string) => at === site || mayAdd(at);
  // The engineer of one site starts there.
  $effect(() => {
    if (!mayAdd(site)) site = sites.remote.find(({ path }) => mayAdd(path))?.path ?? site;
  });
  const action = new Action();
  const offered = new Resource(async (signal) => {
    const all = await kinds(join(site, 'devices'), signal).catch(() => kinds('', signal));
    return all.filter((kind) => kind.creatable && deviceForm.accepts(kind));
  });

  let address = $state('');
  let community = $state('');
  let answer = $state.raw<Findings & { asked: string }>();
  let index = $state(0);
  let typedLabel = $state<string>();
  let typedName = $state<string>();

  const isURL = $derived(address.includes('/'));
  const hints = $derived<Record<string, string>>(community && !isURL ? { community } : {});
  /** An answer counts only for what was asked. */
  const asked = $derived(JSON.stringify([site, address.trim(), hints]));
  const findings = $derived(answer?.asked === asked ? answer : undefined);
  const chosen = $derived(findings?.found[index]);
  const label = $derived(typedLabel ?? chosen?.label ?? '');
  const name = $derived(typedName ?? (slug(typedLabel ?? '') || (chosen?.name ?? '')));

  /** Several addresses or a subnet are for a scan. */
  function scanned(addresses: string): boolean {
    const isMany = /\S\s+\S|^[\d.]+\/\d+$/.test(addresses.trim());
    if (!isMany) return false;
    openDialog(ScanDialog, { site, addresses });
    close();
    return true;
  }

  async function detect() {
    if (scanned(address)) return;
    answer = { asked, ...(await propose(site, address, hints)) };
    index = 0;
  }

  async function add() {
    if (!chosen) return;
    const path = join(site, 'devices', name);
    const { via } = await create(path, chosen.kind, label, { values: {}, texts: chosen.settings });
    toast(`Added ${label || name}${via?.length ? ` at ${via.at(-1)}` : ''}`);
    close();
    route.go(route.view === 'tree' ? route.to('tree', { path }) : route.panel({ context: path }));
  }

  /** Continues in the whole form of a kind, with what is known so far. */
  function openForm(kind: string) {
    const setting = addressSetting(offered.value?.find((k) => k.name === kind));
    const typed = setting && address.trim() ? { [setting]: address.trim() } : {};
    const preset = chosen?.settings ?? { ...hints, ...typed };
    const start = { kind, label, name: name || undefined };
    openDialog(CreateDialog, { ...deviceForm, site, anywhere: true, preset, start });
    close();
  }
</script>

<Dialog
  help="admin/devices"
  title="Add device"
  submit={chosen ? 'Add device' : 'Detect'}
  onsubmit={chosen ? add : detect}
  disabled={!address.trim()}
  wide
  {action}
  {close}
>
  <div class={{ columns: sites.remote.length }}>
    <div class="field">
      <label for={id}>Address</label>
      <input
        {id}
        class="input"
        placeholder="e.g. https://shop.example.com or 10.2.0.1"
        autocapitalize="off"
        spellcheck="false"
        aria-describedby="{id}-hint"
        bind:value={address}
        onpaste={(e) => scanned(e.clipboardData?.getData('text') ?? '') && e.preventDefault()}
      />
      <span class="hint" id="{id}-hint">
        A URL, host name or IP address, for the node to try. Or paste a list of them.
      </span>
    </div>
    {#if sites.remote.length}<SitePicker bind:site label="At node" {offers} />{/if}
  </div>
  {#if address.trim() && !isURL}
    <label class="field">
      <span>SNMP community</span>
      <input
        class="input"
        type="password"
        autocomplete="new-password"
        placeholder="Only for SNMP, if it is not “public”"
        bind:value={community}
      />
    </label>
  {/if}

  {#if findings && chosen}
    <p class="unseen" role="status">Found: {titleOf(chosen)}</p>
    <div class="found" role="radiogroup" aria-label="Found">
      {#each findings.found as one, i (one.kind)}
        <label class="choice">
          <input type="radio" name="{id}-found" value={i} bind:group={index} />
          <span class="about wrap">
            <strong>{titleOf(one)}</strong>
            {#if one.description}<bdi class="soft">{one.description}</bdi>{/if}
            <span class="hint">Kind {one.kind} · {one.address}{one.profile && ` · Profile ${one.profile}`}</span>
            <span class="hint">Checks: availability{one.checks && `, ${one.checks}`}</span>
          </span>
        </label>
      {/each}
    </div>
    {#if chosen.problem}
      <p class="notice wrap" data-tone="warning">It answers, but would count as down: {chosen.problem}</p>
    {/if}
    {#if chosen.device}<p class="notice wrap" data-tone="warning">{chosen.device} monitors it already.</p>{/if}
    <div class="columns">
      <label class="field">
        <span>Label</span>
        <input class="input" value={label} oninput={(e) => (typedLabel = e.currentTarget.value)} />
      </label>
      <label class="field">
        <span>Name</span>
        <input class="input mono" required value={name} oninput={(e) => (typedName = e.currentTarget.value)} />
      </label>
    </div>
  {:else}
    {#if findings}
      <div class="notice" data-tone="warning" role="status">
        <div class="about wrap">
          <strong>Nothing answers there.</strong>
          {#each findings.tried as { kind, problem }, i (i)}<span class="small">{kind}: {problem}</span>{/each}
          <span>Check the address{isURL ? '' : ' and the SNMP community'}. To add it anyway, choose its kind.</span>
        </div>
      </div>
    {/if}
    <p class="soft other">Or choose a kind:</p>
    <Loaded from={offered}>
      {#snippet children(all)}<KindPicker kinds={all} onpick={openForm} />{/snippet}
    </Loaded>
  {/if}
  {#snippet footer()}
    {#if chosen}
      <button type="button" class="button" onclick={() => openForm(chosen.kind)}>Advanced…</button>
    {/if}
  {/snippet}
</Dialog>

<style>
  .found {
    display: grid;
    gap: 8px;
  }
  .about {
    display: grid;
    gap: 2px;
  }
  .other {
    padding-top: 16px;
    border-top: 1px solid var(--line);
  }
</style>
