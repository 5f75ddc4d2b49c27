<!-- Overrides a check for a part, its device or a folder, and resets the overrides that apply. -->
<script lang="ts">
  import { untrack } from 'svelte';
  import { Action, Resource } from '../../api/resource.svelte';
  import { call, describe } from '../../api/tree';
  import { join, lineage, within } from '../../format/paths';
  import { duration, durationOf, parseDuration } from '../../format/time';
  import { capital, lead } from '../../format/words';
  import { toDraft } from '../../forms/draft';
  import { inUnit } from '../../forms/limit';
  import LimitFields from '../../forms/LimitFields.svelte';
  import { labelOf } from '../../state/labels.svelte';
  import { toast } from '../../state/overlays.svelte';
  import { useSites } from '../../state/overview.svelte';
  import { session } from '../../state/session.svelte';
  import Dialog from '../../ui/Dialog.svelte';
  import Loaded from '../../ui/Loaded.svelte';
  import { amount, nameOf, type Check } from './checks';

  let { check, close }: { check: Check; close: () => void } = $props();

  const NUMBERS = ['warning', 'critical', 'hysteresis'] as const;
  const FIELDS = [...NUMBERS, 'delay', 'enabled', 'severity'] as const;
  const CHOICES: readonly string[] = ['enabled', 'severity'];
  const SEVERITIES = ['info', 'notice', 'warning', 'error', 'critical'];
  const PATTERNS = [
    ['name', 'Name', 'Te*,Po*'],
    ['alias', 'Alias', '*uplink*'],
    ['neighbour', 'Neighbour', 'core-*'],
  ] as const;
  type Pattern = (typeof PATTERNS)[number][0];
  type Name = (typeof FIELDS)[number];
  type Override = Partial<Record<Name | Pattern | 'tags', string>> & { target: string };

  const sites = useSites();
  const action = new Action();
  const devices = $derived(join(check.node.root, 'devices'));
  const site = $derived(sites.title(sites.of(check.path)) || session.nodeName);
  const targets = $derived(
    lineage(check.path)
      .filter((path) => within(path, devices) && (path === check.path || within(check.device, path)))
      .filter((path) => session.can(path, 'configure'))
      .reverse(),
  );
  let target = $state(untrack(() => check.path));
  let drafts = $state<Partial<Record<Name, string>>>({});
  let patterns = $state<Record<Pattern, string>>({ name: '', alias: '', neighbour: '' });
  /** Patterns choose among the ports of a device or a folder. */
  const narrowable = $derived(check.check.startsWith('port-') && target !== check.path);
  const narrowed = $derived(narrowable ? selection(patterns) : {});

  /** The tags and patterns that have a value, as arguments. */
  function selection(of: Partial<Override>): Record<string, string> {
    const names = ['tags', ...PATTERNS.map(([name]) => name)] as const;
    return Object.fromEntries(names.map((name) => [name, of[name]?.trim() ?? '']).filter(([, text]) => text));
  }

  const overrides = new Resource((signal) =>
    Promise.all(
      (check.overrides ? check.overrides.split(',') : []).map(async (name) => {
        const { settings } = await describe(join(check.node.path, name), signal);
        const texts = settings.map((s) => [s.name, s.value === null ? '' : String(toDraft(s, s.value))]);
        const values = Object.fromEntries(texts) as Override;
        return { ...values, target: values.target || devices };
      }),
    ),
  );
  const own = $derived(
    overrides.value?.find((o) => o.target === target && JSON.stringify(selection(o)) === JSON.stringify(narrowed)),
  );
  const changed = $derived(
    FIELDS.filter((name) => drafts[name] !== undefined && drafts[name].trim() !== (own?.[name] ?? '')),
  );

  const below = $derived(check.below === 'true');
  const typed = (name: Name) => drafts[name] ?? own?.[name] ?? '';
  const effective = (name: Exclude<Name, 'enabled' | 'severity'>) => typed(name).trim() || check[name];
  const limit = $derived({
    below,
    when: check.where,
    warning: effective('warning'),
    critical: effective('critical'),
    hysteresis: effective('hysteresis'),
    delay: effective('delay'),
  });
  const untestable = $derived.by(() => {
    if (check.plain !== 'true') return 'Not tested on history: this check judges more than the value of one variable.';
    if (changed.some((name) => !CHOICES.includes(name) && !typed(name).trim()))
      return 'Not tested on history: the value that an emptied field inherits is known only after saving.';
    return '';
  });

  function scopeOf(path: string): string {
    if (path === devices) return `All devices at ${site}`;
    if (path === check.device) return `The device ${labelOf(path)}`;
    return path === check.path ? `Only ${check.label}` : `Everything in ${labelOf(path)}`;
  }

  function effect(override: Override): string {
    const numbers = NUMBERS.map((name) => override[name] && `${name} ${amount(override[name], check.threshold_unit)}`);
    const delay = override.delay && `delay ${duration(parseDuration(override.delay))}`;
    const enabled = override.enabled && (override.enabled === 'true' ? 'switched on' : 'switched off');
    return [...numbers, delay, enabled, override.severity && `severity ${override.severity}`]
      .filter(Boolean)
      .join(', ');
  }

  /** What an empty field means. Where this override has a value, the inherited value is not known. */
  function placeholder(name: Exclude<Name, 'enabled' | 'severity'>): string {
    if (own?.[name] || target !== check.path) return 'Inherited';
    if (name === 'delay') return `Now ${toDraft({ name, type: 'duration' }, check.delay)}`;
    return check[name] ? `Now ${Number(Number(check[name]).toPrecision(6))}` : 'None';
  }

  async function save() {
    const values = Object.fromEntries(changed.map((name) => [name, drafts[name]?.trim() || 'default']));
    if (values.delay) values.delay = durationOf(values.delay);
    await call(`${check.node.path}:set`, { texts: { path: target, check: check.check, ...narrowed, ...values } });
    toast(`Saved at ${site}`);
    close();
  }

  async function reset(override: Override) {
    await call(`${check.node.path}:unset`, {
      texts: { path: override.target, check: check.check, ...selection(override) },
    });
    toast(`Removed the override at ${site}`);
    close();
  }
</script>

<Dialog
  help="kind/check-override"
  title="Override: {nameOf(check)}"
  onsubmit={save}
  disabled={changed.length === 0}
  wide
  {action}
  {close}
>
  {#if check.description}<p class="soft">Its alert means: {lead(check.description)}</p>{/if}
  <Loaded from={overrides}>
    {#snippet children(all)}
      <label class="field">
        <span>Applies to</span>
        <select class="input" bind:value={target}>
          {#each targets as path (path)}<option value={path}>{scopeOf(path)}</option>{/each}
        </select>
      </label>
      {#if narrowable}
        <div class="columns">
          {#each PATTERNS as [name, title, example] (name)}
            <label class="field">
              <span>{title} <span class="hint">like {example}</span></span>
              <input class="input" autocomplete="off" placeholder="Any" bind:value={patterns[name]} />
            </label>
          {/each}
        </div>
      {/if}
      <label class="field">
        <span>Severity of its alerts</span>
        <select class="input" value={typed('severity')} onchange={(e) => (drafts.severity = e.currentTarget.value)}>
          <option value="">Inherited, or by the level</option>
          {#each SEVERITIES as severity (severity)}<option value={severity}>{capital(severity)}</option>{/each}
        </select>
      </label>
      <LimitFields
        {below}
        unit={check.threshold_unit}
        numbers={Boolean(check.hysteresis)}
        value={typed}
        {placeholder}
        onchange={(name, text) => (drafts[name] = text)}
      />
      <p class="hint">An empty field inherits from a wider override, the device's own limit, or the default.</p>
      {#if check.hysteresis}
        {#if untestable}<p class="soft">{untestable}</p>
        {:else}
          {#await import('../../forms/LimitPreview.svelte') then { default: LimitPreview }}
            <LimitPreview
              site={check.node.root}
              address="{check.path}:{check.variable}"
              limit={inUnit(limit, check.threshold_unit)}
            />
            {#if check.by_state === 'true'}
              <p class="hint">The state that the device reports can raise this check too. Only the limit is tested.</p>
            {/if}
            {#if target !== check.path}<p class="hint">This test covers only <bdi>{check.label}</bdi>.</p>{/if}
          {:catch}<p class="soft">Not tested: the chart could not be loaded.</p>{/await}
        {/if}
      {/if}
      <details open={Boolean(own?.hysteresis || own?.enabled || !check.hysteresis || check.state === 'disabled')}>
        <summary>Advanced</summary>
        <div class="columns">
          {#if check.hysteresis}
            <label class="field">
              <span>Hysteresis <span class="hint">{check.threshold_unit}</span></span>
              <input
                class="input"
                autocomplete="off"
                placeholder={placeholder('hysteresis')}
                value={typed('hysteresis')}
                oninput={(e) => (drafts.hysteresis = e.currentTarget.value)}
              />
            </label>
          {/if}
          <label class="field">
            <span>Enabled</span>
            <select
              class="input"
              value={drafts.enabled ?? own?.enabled ?? ''}
              onchange={(e) => (drafts.enabled = e.currentTarget.value)}
            >
              <option value="">Inherited</option><option value="true">Yes</option><option value="false">No</option>
            </select>
          </label>
        </div>
      </details>
      {#if all.length}
        <div class="stack tight">
          <h3>Overrides that apply, the strongest first</h3>
          {#each all as override, i (i)}
            {const narrowing = $derived(
              Object.entries(selection(override)).map(([name, text]) => `${name === 'tags' ? 'tagged' : name} ${text}`),
            )}
            {const scope = $derived([scopeOf(override.target), ...narrowing].join(', '))}
            <div class="row">
              <p class="grow wrap">{scope}: <span class="soft">{effect(override)}</span></p>
              {#if session.can(override.target, 'configure')}
                <button
                  type="button"
                  class="button compact"
                  aria-label="Reset: {scope}"
                  disabled={action.busy}
                  onclick={() => action.run(() => reset(override))}
                >
                  Reset
                </button>
              {/if}
            </div>
          {/each}
        </div>
      {/if}
    {/snippet}
  </Loaded>
</Dialog>

<style>
  .field .hint {
    font-weight: 400;
  }
</style>
