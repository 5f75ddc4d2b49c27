<!-- Adds a context of any kind. The form is generated from what the node says of the kind. -->
<script lang="ts">
  import { untrack } from 'svelte';
  import { Action, Resource } from '../api/resource.svelte';
  import { create, kinds } from '../api/tree';
  import type { FieldSpec, Kind } from '../api/types';
  import { join, slug } from '../format/paths';
  import { plural } from '../format/words';
  import { toast } from '../state/overlays.svelte';
  import { useSites } from '../state/overview.svelte';
  import { route } from '../state/route.svelte';
  import Dialog from '../ui/Dialog.svelte';
  import Icon from '../ui/Icon.svelte';
  import Loaded from '../ui/Loaded.svelte';
  import { given, toDraft, toInput, type Draft } from './draft';
  import Field from './Field.svelte';
  import { arrange } from './hints';
  import KindPicker from './KindPicker.svelte';
  import SitePicker from './SitePicker.svelte';
  import { trialOf } from './trial';

  interface Props {
    noun: string;
    /** The path of the node, and the folder in that node's own tree. */
    site: string;
    folder: string;
    accepts: (kind: Kind) => boolean;
    /** Whether the user may choose another node. */
    anywhere?: boolean;
    preset?: Record<string, Draft>;
    /** What an earlier step has chosen, and a remark about it. */
    start?: { kind?: string; label?: string; name?: string; note?: string };
    /** The link to follow afterwards. By default the context opens in the side panel. */
    opens?: (path: string) => string;
    close: () => void;
  }
  let { noun, site, folder, accepts, anywhere = false, preset = {}, start = {}, opens, close }: Props = $props();

  const sites = useSites();
  const action = new Action();
  const offered = new Resource(async (signal) =>
    (await kinds(join(site, folder), signal).catch(() => kinds('', signal))).filter((k) => k.creatable && accepts(k)),
  );

  let chosen = $state(untrack(() => start.kind ?? ''));
  let label = $state(untrack(() => start.label ?? ''));
  let typedName = $state(untrack(() => start.name));
  let drafts = $state(untrack(() => ({ ...preset })));

  const kind = $derived(offered.value?.length === 1 ? offered.value[0] : offered.value?.find((k) => k.name === chosen));
  const name = $derived(typedName ?? slug(label));
  const path = $derived(join(site, folder, name));
  const fields = $derived(arrange(kind?.settings ?? [], kind?.name));
  const help = $derived(kind ? `kind/${kind.name}` : `admin/${folder.split('/')[1]}`);

  const trial = $derived(kind && trialOf(kind));
  /** A result counts only for the settings that were tested. */
  const tried = $derived(JSON.stringify([site, kind?.name, drafts]));
  let passed = $state<{ tried: string; text: string }>();
  let testing = $state(false);

  async function test() {
    if (!kind || !trial) return;
    [passed, testing] = [undefined, true];
    const input = toInput(kind.settings, given(kind.settings, drafts));
    passed = { tried, text: await trial(site, kind, input).finally(() => (testing = false)) };
  }

  async function add() {
    if (!kind) return;
    const { via } = await create(path, kind.name, label, toInput(kind.settings, given(kind.settings, drafts)));
    toast(`Added ${label || name}${via?.length ? ` at ${via.at(-1)}` : ''}`);
    close();
    route.go(opens?.(path) ?? (route.view === 'tree' ? route.to('tree', { path }) : route.panel({ context: path })));
  }
</script>

{#snippet field(spec: FieldSpec)}
  <Field
    {spec}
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
  onsubmit={add}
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
        <KindPicker kinds={all} onpick={(name) => (chosen = name)} />
      {:else}
        <div class="row">
          <p class="grow soft">
            {#if all.length > 1}<strong>{kind.name}:</strong>{/if}
            {kind.description}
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
        <p class="hint path">Its path will be <code>{name ? path : `${join(site, folder)}/…`}</code></p>
        {#each fields.first as spec (spec.name)}{@render field(spec)}{/each}
        {#if fields.rest.length}
          <details open={fields.rest.some((s) => s.name === action.problem?.field) || undefined}>
            <summary>{plural(fields.rest.length, 'more setting')}</summary>
            <div class="stack">
              {#each fields.rest as spec (spec.name)}{@render field(spec)}{/each}
            </div>
          </details>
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
