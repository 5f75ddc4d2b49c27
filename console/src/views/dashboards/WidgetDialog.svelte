<!-- Adds or changes a widget. The node validates it before it joins the draft. -->
<script lang="ts">
  import { untrack } from 'svelte';
  import { api, asProblem } from '../../api/http';
  import { Resource } from '../../api/resource.svelte';
  import { find } from '../../api/tree';
  import { title } from '../../format/paths';
  import { parseDuration } from '../../format/time';
  import { SEVERITIES } from '../../format/tones';
  import { capital } from '../../format/words';
  import { durationText } from '../../history/period';
  import QueryInput from '../../history/QueryInput.svelte';
  import ShiftPicker from '../../history/ShiftPicker.svelte';
  import { BITS_PER_BYTE, isTraffic } from '../../history/traffic';
  import { useSites } from '../../state/overview.svelte';
  import Dialog from '../../ui/Dialog.svelte';
  import Icon from '../../ui/Icon.svelte';
  import Addresses from './Addresses.svelte';
  import { COLUMNS, describeVariable, MAX_HEIGHT, resolve, stored, TYPES, widgetText } from './model';
  import type { Dashboard, Widget, WidgetType } from './model';
  import PlanEditor from './PlanEditor.svelte';
  import { upload } from './plans';
  import { tidy } from './symbols';
  import { filled, type Scope } from './pickers';

  interface Props {
    dashboard: Dashboard;
    scope: Scope;
    widget?: Widget;
    onapply: (widget: Widget) => void;
    close: () => void;
  }
  let { dashboard, scope, widget, onapply, close }: Props = $props();

  const LIMITS = ['warning', 'critical', 'low'] as const;
  const OWN: Record<WidgetType, (keyof Widget)[]> = {
    value: [...LIMITS],
    gauge: [...LIMITS, 'min', 'max'],
    chart: [...LIMITS, 'min', 'max', 'compare'],
    table: [...LIMITS],
    alerts: ['path', 'severity'],
    status: ['path'],
    map: ['path'],
    plan: ['path', 'pins'],
    text: ['text'],
    command: ['target'],
  };

  const sites = useSites();
  const id = $props.id();
  const root = $derived(dashboard.root);
  let draft = $state<Widget>(untrack(() => JSON.parse(JSON.stringify(widget ?? { type: 'value' }))));
  let byQuery = $state(untrack(() => Boolean(widget?.query)));
  let image = $state<string>();

  const type = $derived(TYPES[draft.type]);
  const fields = $derived(OWN[draft.type]);
  const variables = $derived((draft.variables ?? []).slice(0, type.variables));
  const folders = new Resource((signal) => find({ path: root, kind: 'devices,folder', limit: 500 }, signal));
  const areas = $derived([
    ...sites.all.map((site) => ({ path: site.path, label: sites.title(site) })),
    ...(folders.value?.children.filter((child) => /\/devices(\/|$)/.test(child.path)) ?? []),
  ]);

  /** Limits apply to the first variable. Those of a port are stored in B/s, and entered in Mbit/s. */
  const limited = $derived(byQuery ? undefined : filled({ type: 'value', variables }, scope).variables?.[0]);
  const described = new Resource(async (signal) => (limited ? describeVariable(resolve(root, limited), signal) : null));
  const traffic = $derived(isTraffic(described.value?.name, described.value?.unit));
  const scale = $derived(traffic ? 1e6 / BITS_PER_BYTE : 1);
  const scaled = (limit: number | undefined, by: number) =>
    limit && by !== 1 ? Number((limit * by).toPrecision(14)) : limit;

  async function apply() {
    if (draft.type === 'plan' && image) [draft.path, image] = [stored(root, await upload(dashboard, image)), undefined];
    const source: (keyof Widget)[] = !type.variables ? [] : byQuery ? ['query', 'unit'] : ['variables'];
    const whole = $state.snapshot({ ...draft, variables, pins: draft.pins?.map(tidy) });
    const entries = (['type', 'title', 'width', 'height', ...source, ...fields] as const)
      .map((key) => [key, whole[key]] as const)
      .filter(([, value]) => ![undefined, null, '', false].includes(value as never));
    const result = Object.fromEntries(entries) as unknown as Widget;
    const change = { settings: { widgets: widgetText([result]) } };
    await api('POST', '/edits', { body: { edits: [{ path: dashboard.context.path, change }], dry_run: true } }).catch(
      (error) => Promise.reject(new Error(asProblem(error).message.replace(/^.*?widget 1: /, ''))),
    );
    onapply(result);
    close();
  }

  function retype(to: WidgetType) {
    if (to === 'plan' || draft.type === 'plan') draft.path = undefined;
    draft.type = to;
  }
</script>

{#snippet number(key: 'min' | 'max' | 'warning' | 'critical', label: string)}
  <label class="field">
    <span>{label}{traffic ? ' (Mbit/s)' : ''}</span>
    <input
      class="input"
      type="number"
      step="any"
      required={key === 'max' && draft.type === 'gauge'}
      bind:value={() => scaled(draft[key], 1 / scale), (limit) => (draft[key] = scaled(limit, scale))}
    />
  </label>
{/snippet}

<Dialog
  help="form/widget"
  title={widget ? 'Edit widget' : 'Add a widget'}
  submit={widget ? 'Apply' : 'Add'}
  onsubmit={apply}
  wide
  {close}
>
  <div class="types" role="group" aria-label="Type">
    {#each Object.entries(TYPES) as [name, { label, about, icon }] (name)}
      <button
        type="button"
        class="button"
        title={about}
        aria-pressed={draft.type === name}
        onclick={() => retype(name as WidgetType)}
      >
        <Icon name={icon} />{label}
      </button>
    {/each}
  </div>
  <div class="head">
    <label class="field">
      <span>Title</span><input class="input" placeholder={type.about} bind:value={draft.title} />
    </label>
    <label class="field">
      <span>Width</span>
      <input
        class="input"
        type="number"
        min="1"
        max={COLUMNS}
        placeholder="{type.size[0]} of 12"
        bind:value={draft.width}
      />
    </label>
    <label class="field">
      <span>Height</span>
      <input
        class="input"
        type="number"
        min="1"
        max={MAX_HEIGHT}
        placeholder="{type.size[1]} rows"
        bind:value={draft.height}
      />
    </label>
  </div>

  {#if type.variables}
    <div class="stack tight">
      <div class="row wrapping">
        <div class="segments" role="group" aria-label="Source">
          <button type="button" aria-pressed={!byQuery} onclick={() => (byQuery = false)}>
            {type.variables > 1 ? 'Variables' : 'Variable'}
          </button>
          <button type="button" aria-pressed={byQuery} onclick={() => (byQuery = true)}>PromQL</button>
        </div>
        {#if draft.type === 'chart'}
          <span class="grow"></span>
          <ShiftPicker
            bind:shift={
              () => parseDuration(draft.compare ?? '') || 0, (by) => (draft.compare = by ? durationText(by) : undefined)
            }
          />
        {/if}
      </div>
      <div class="row wrapping">
        {#if byQuery}
          <QueryInput bind:text={() => draft.query ?? '', (text) => (draft.query = text)} />
          <input class="input unit" aria-label="Unit" placeholder="Unit" bind:value={draft.unit} />
        {:else}
          <Addresses
            {scope}
            chosen={variables}
            limit={type.variables}
            offer={draft.type === 'value' || draft.type === 'table' ? 'values' : 'numbers'}
            {root}
            onchoose={(chosen) => (draft.variables = chosen)}
          />
        {/if}
      </div>
    </div>
    <div class="limits">
      {@render number('warning', 'Warning at')}
      {@render number('critical', 'Critical at')}
      {#if fields.includes('min')}{@render number('min', 'Scale from')}{@render number('max', 'Scale to')}{/if}
    </div>
    <label class="row"><input type="checkbox" bind:checked={draft.low} />Low values are the bad ones</label>
    <p class="hint">Limits only colour the widget. To notify somebody, define an alert.</p>
  {:else if draft.type === 'plan'}
    <PlanEditor {root} {scope} path={draft.path} bind:image bind:pins={draft.pins} />
  {:else if draft.type === 'text'}
    <label class="field"><span>Text</span><textarea class="input" bind:value={draft.text}></textarea></label>
    <p class="hint">Begin a line with # for a heading, or with - for a list. **Two stars** make text bold.</p>
  {:else if draft.type === 'command'}
    <div class="row">
      <Addresses
        {scope}
        chosen={draft.target ? [draft.target] : []}
        limit={1}
        offer="commands"
        {root}
        onchoose={([chosen]) => (draft.target = chosen)}
      />
    </div>
    <p class="hint">The button asks for confirmation, and runs with the rights of the user who presses it.</p>
  {:else}
    <div class="columns">
      <label class="field">
        <span>Area</span>
        <input class="input" list={id} placeholder="Everything, or a path such as /devices" bind:value={draft.path} />
      </label>
      {#if draft.type === 'alerts'}
        <label class="field">
          <span>From severity</span>
          <select class="input" bind:value={draft.severity}>
            <option value={undefined}>Any</option>
            {#each SEVERITIES.slice(0, 4) as severity (severity)}<option value={severity}>
                {capital(severity)}
              </option>{/each}
          </select>
        </label>
      {/if}
    </div>
    <datalist {id}>
      {#each scope as [name, choice] (name)}<option value={`\${${name}}`}>{choice.label}</option>{/each}
      {#each areas.filter((area) => root === '/' || area.path.startsWith(`${root}/`)) as area, i (i)}
        <option value={stored(root, area.path)}>{title(area)}</option>
      {/each}
    </datalist>
  {/if}
  {#each scope as [name, choice] (name)}
    <p class="hint">
      What you choose of <bdi>{choice.label}</bdi> follows the picker. In titles, texts and PromQL's label values, write
      <code>{`\${${name}}`}</code>.
    </p>
  {/each}
</Dialog>

<style>
  .types {
    display: grid;
    grid-template-columns: repeat(auto-fill, minmax(120px, 1fr));
    gap: 8px;
  }
  .types .button {
    justify-content: flex-start;
    height: 36px;
  }
  .head {
    display: grid;
    grid-template-columns: minmax(0, 1fr) repeat(2, minmax(0, 96px));
    gap: 16px;
  }
  .limits {
    display: grid;
    grid-template-columns: repeat(auto-fill, minmax(140px, 1fr));
    gap: 16px;
  }
  .unit {
    width: 96px;
  }
  textarea {
    min-height: 120px;
  }
</style>
