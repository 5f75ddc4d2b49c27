<!-- Adds a context of any kind. The form is generated from what the node says of the kind. -->
<script lang="ts">
  import { untrack } from 'svelte';
  import { Action, Resource } from '../api/resource.svelte';
  import { create, kinds } from '../api/tree';
  import type { FieldSpec, Kind } from '../api/types';
  import { lossesOf } from '../api/withdrawal';
  import { withoutCommands } from '../format/hints';
  import { fromHome } from '../format/home';
  import { join, slug } from '../format/paths';
  import { openDialog, toast, toastFailure } from '../state/overlays.svelte';
  import { useSites } from '../state/overview.svelte';
  import { route } from '../state/route.svelte';
  import Dialog from '../ui/Dialog.svelte';
  import Icon from '../ui/Icon.svelte';
  import Loaded from '../ui/Loaded.svelte';
  import ConfirmEdit from './ConfirmEdit.svelte';
  import { arrange } from './controls';
  import { given, toDraft, toInput, type Draft } from './draft';
  import Field from './Field.svelte';
  import Folded from './Folded.svelte';
  import KindPicker from './KindPicker.svelte';
  import { forPreset } from './presets';
  import { warnOfRoute } from './routeWarning';
  import { existing, freeName, mayRoute, routeTo } from './routing';
  import SitePicker from './SitePicker.svelte';
  import { trialOf } from './trial';
  import TryOnPast from './TryOnPast.svelte';

  interface Props {
    noun: string;
    /** The path of the node, and the folder in that node's own tree. Without one, the kind decides. */
    site: string;
    folder?: string;
    accepts: (kind: Kind) => boolean;
    /** Whether the user may choose another node. */
    anywhere?: boolean;
    preset?: Record<string, Draft>;
    /** What an earlier step has chosen, and a remark about it. */
    start?: { kind?: string; label?: string; name?: string; note?: string };
    /** The link to follow afterwards. By default the context opens in the side panel. */
    opens?: (path: string) => string;
    /** Is called with the new path instead of following a link, for a form that has opened this one. */
    done?: (path: string) => void;
    close: () => void;
  }
  let {
    noun,
    site,
    folder: place = '',
    accepts,
    anywhere = false,
    preset = {},
    start = {},
    opens,
    done,
    close,
  }: Props = $props();

  const sites = useSites();
  const action = new Action();
  const offered = new Resource(async (signal) =>
    (await kinds(join(site, place), signal).catch(() => kinds('', signal))).filter((k) => k.creatable && accepts(k)),
  );

  let chosen = $state(untrack(() => start.kind ?? ''));
  let label = $state(untrack(() => start.label ?? ''));
  let typedName = $state(untrack(() => start.name));
  let drafts = $state<Record<string, Draft>>(untrack(() => ({ ...preset })));

  const kind = $derived(offered.value?.length === 1 ? offered.value[0] : offered.value?.find((k) => k.name === chosen));
  const folder = $derived(place || (kind?.folder ?? '/'));
  const kindName = $derived(kind?.name ?? '');
  const stem = $derived((kindName === 'webhook' && String(drafts.preset ?? '').replace('banyan', '')) || kindName);
  const unused = new Resource(async (signal) => kindName && freeName(join(site, folder), stem, signal));
  const name = $derived(typedName ?? (slug(label) || (unused.value ?? '')));
  const path = $derived(join(site, folder, name));
  const valueOf = (name: string) => drafts[name] ?? kind?.settings.find((s) => s.name === name)?.default;
  const fields = $derived(arrange(kind?.settings ?? [], kindName, valueOf));
  const help = $derived(kind ? `kind/${kind.name}` : place ? `admin/${place.split('/')[1]}` : 'view/tree');

  /** A channel notifies nobody without a route. The first one gets its own, unless the user declines. */
  const isChannel = $derived(folder === '/channels' && kindName !== 'heartbeat');
  const routable = $derived(isChannel && !done && mayRoute(site));
  const routes = new Resource(async (signal) => (routable ? existing(site, 'routes', 'route', signal) : undefined));
  let routeWanted = $state<boolean>();
  const onlyPersonal = $derived(drafts.personal === true && !drafts.to);
  const routed = $derived(routeWanted ?? (routes.value?.length === 0 && !onlyPersonal));

  const trial = $derived(kind && trialOf(kind));
  /** A result counts only for the settings that were tested. */
  const tried = $derived(JSON.stringify([site, kind?.name, drafts]));
  let passed = $state<{ tried: string; text: string }>();
  let testing = $state(false);

  function pick(name: string, preset?: string) {
    chosen = name;
    if (preset) drafts.preset = preset;
    else if (name === 'webhook') delete drafts.preset;
  }

  async function test() {
    if (!kind || !trial) return;
    [passed, testing] = [undefined, true];
    const input = toInput(kind.settings, given(kind.settings, drafts));
    passed = { tried, text: await trial(site, kind, input).finally(() => (testing = false)) };
  }

  async function add() {
    if (!kind) return;
    // Copy these first, because creating refreshes the data that they are derived from.
    const [path, shown, withRoute] = [join(site, folder, name), label || name, routable && routed];
    const { via } = await create(path, kind.name, label, toInput(kind.settings, given(kind.settings, drafts)));
    if (withRoute) await routeTo(site, path).catch(toastFailure);

    toast(`Added ${shown}${via?.length ? ` at ${via.at(-1)}` : ''}`);
    if (kind.name === 'route') void warnOfRoute(path);
    done?.(path);
    close();
    if (done) return;
    route.go(opens?.(path) ?? (route.view === 'tree' ? route.to('tree', { path }) : route.panel({ context: path })));
  }

  /** The node warns of an export that lists the port of an industrial protocol for tunnels. */
  async function addExport() {
    if (!kind) return;
    const { values, texts } = toInput(kind.settings, given(kind.settings, drafts));
    const warnings = await lossesOf({ path, create: { kind: kind.name, settings: values, texts } });
    if (warnings.length === 0) return add();
    openDialog(ConfirmEdit, { title: 'Add this export?', warnings, submit: 'Add', run: add });
  }
</script>

{#snippet field(spec: FieldSpec)}
  <Field
    spec={kindName === 'webhook' ? forPreset(spec, drafts.preset) : spec}
    value={drafts[spec.name] ?? toDraft(spec, spec.default)}
    kind={kind?.name}
    {site}
    invalid={action.problem?.field === spec.name}
    onchange={(draft) => (drafts[spec.name] = draft)}
  />
{/snippet}

<Dialog
  {help}
  title="Add {noun}"
  submit="Add {noun}"
  onsubmit={kindName === 'export' ? addExport : add}
  disabled={!kind}
  wide={!kind && Number(offered.value?.length) > 6}
  {action}
  {close}
>
  {#if anywhere && sites.remote.length}<SitePicker bind:site label="At node" />{/if}
  {#if start.note}<p class="notice wrap" data-tone="normal">{start.note}</p>{/if}
  <Loaded from={offered}>
    {#snippet children(all)}
      {#if !kind}
        <KindPicker kinds={all} onpick={pick} />
      {:else}
        <div class="row">
          <p class="grow soft">
            {#if all.length > 1}<strong>{kind.name}:</strong>{/if}
            {withoutCommands(kind.description ?? '')}
          </p>
          {#if all.length > 1}<button type="button" class="button compact" onclick={() => (chosen = '')}>
              Change kind
            </button>{/if}
        </div>
        <div class="columns">
          <label class="field">
            <span>Label</span><input class="input" bind:value={label} {@attach (input) => input.focus()} />
          </label>
          <label class="field">
            <span>Name</span><input
              class="input mono"
              required
              autocapitalize="off"
              spellcheck="false"
              value={name}
              oninput={(e) => (typedName = e.currentTarget.value)}
            />
          </label>
        </div>
        <p class="hint path">Its path will be <code>{fromHome(name ? path : `${join(site, folder)}/…`)}</code></p>
        <Folded {...fields} {field} invalid={action.problem?.field} />
        {#if routable}
          <label class="choice">
            <input type="checkbox" bind:checked={() => routed, (wanted) => (routeWanted = wanted)} />
            <span>
              Send it all warnings and worse <span class="hint">This adds a route, which you can narrow later.</span>
            </span>
          </label>
        {/if}
      {/if}
    {/snippet}
  </Loaded>
  {#if passed?.tried === tried}
    <p class="notice wrap" data-tone="normal" role="status" {@attach (notice) => notice.scrollIntoView()}>
      <Icon name="check" />{passed.text}
    </p>
  {/if}
  {#snippet footer()}
    {#if kindName === 'fleet-assignment' && join(site, 'fleet') === '/fleet'}<TryOnPast {drafts} />{/if}
    {#if trial}
      <button type="button" class="button" disabled={action.busy} onclick={() => action.run(test)}>
        {testing ? 'Testing…' : 'Test'}
      </button>
    {/if}
  {/snippet}
</Dialog>

<style>
  .path {
    margin-top: -12px;
  }
</style>
