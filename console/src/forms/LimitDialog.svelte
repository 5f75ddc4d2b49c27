<!-- Defines an alert on one variable by its limit. -->
<script lang="ts">
  import { untrack } from 'svelte';
  import { Problem } from '../api/http';
  import { Resource } from '../api/resource.svelte';
  import { change, create, describe, remove } from '../api/tree';
  import { join, slug, title } from '../format/paths';
  import { durationOf } from '../format/time';
  import { caption } from '../format/words';
  import { splitAddress } from '../history/series';
  import { toast } from '../state/overlays.svelte';
  import { useSites } from '../state/overview.svelte';
  import { session } from '../state/session.svelte';
  import Dialog from '../ui/Dialog.svelte';
  import Loaded from '../ui/Loaded.svelte';
  import { inUnit, savedLimits, settingsOf, type Limit } from './limit';
  import LimitFields from './LimitFields.svelte';
  import LimitPreview from './LimitPreview.svelte';
  import { treeOf } from './paths';

  interface Props {
    /** The root of the node, or of the tenant, that gets the definition. */
    site: string;
    /** The variable, in that node's own tree. */
    watch: string;
    /** The delay to propose. */
    delay?: string;
    /** Opens the full form with these settings. */
    advanced: (preset: Record<string, string>) => void;
    close: () => void;
  }
  let { site, watch, delay = '', advanced, close }: Props = $props();

  const sites = useSites();
  const [own, name] = $derived(splitAddress(watch));
  const path = $derived(join(treeOf(site), own));
  const context = new Resource((signal) => describe(path, signal));
  const variable = $derived(context.value?.variables.find((v) => v.name === name));
  const subject = $derived(`${caption(name)} of ${title(context.value ?? { path })}`);
  const node = $derived(sites.title(sites.of(path)) || session.nodeName);
  const limit = $state<Limit>({
    warning: '',
    critical: '',
    hysteresis: '',
    delay: untrack(() => delay),
    below: false,
    missing: '',
  });
  const hasThreshold = $derived(Boolean(`${limit.warning}${limit.critical}`.trim()));
  /** How long the value may stay the same. It is a definition of its own, so that both can be raised. */
  let unchanged = $state('');
  const unit = $derived(variable?.type === 'duration' ? 's' : (variable?.unit ?? ''));
  const plain = $derived(inUnit(limit, unit));

  /** The console shows durations in many units, so it does not guess which one a bare number has. */
  const bare = $derived(variable?.type === 'duration' && [limit.warning, limit.critical].find((text) => Number(text)));

  const stem = $derived(slug(`${own.replace(/^.*?\/devices\//, '')}-${name}`).slice(0, 80));
  const earlier = new Resource((signal) => savedLimits(site, stem, watch, signal));
  /** A limit that this dialog has made before is changed, since a second one would page twice. */
  const saved = $derived(earlier.value?.find((one) => !one.unchanged && one.limit.below === limit.below));
  const frozen = $derived(earlier.value?.find((one) => one.unchanged));
  $effect(() => {
    if (frozen) unchanged = frozen.unchanged;
  });
  const editing = $derived(variable && saved?.path);
  $effect(() => {
    if (editing) untrack(showSaved);
  });

  function showSaved() {
    Object.assign(limit, saved?.limit);
    if (variable?.type !== 'duration') return;
    for (const level of ['warning', 'critical'] as const) if (limit[level]) limit[level] += 's';
  }

  function showAll() {
    advanced({ watch, ...settingsOf(plain) });
    close();
  }

  // Only a number has a limit. Anything else needs a condition.
  $effect(() => {
    if (context.value && !['int64', 'float64', 'duration'].includes(variable?.type ?? '')) showAll();
  });

  async function save() {
    if (bare) throw new Problem({ kind: 'invalid', detail: `Give ${bare} a unit, such as ${bare} ms or ${bare} s` });
    await saveFrozen();
    if (saved) {
      const texts = settingsOf(plain);
      const emptied = ['warning_at', 'critical_at', 'delay', 'missing_for'].filter((setting) => !texts[setting]);
      await change(saved.path, saved.revision, {
        texts,
        settings: Object.fromEntries(emptied.map((name) => [name, null])),
      });
    } else if (hasThreshold) {
      await add(`is ${limit.below ? 'low' : 'high'}`, settingsOf(plain));
    } else if (limit.missing?.trim()) {
      await add('is silent', { missing_for: durationOf(limit.missing) });
    }
    toast(`${saved ? 'Changed' : 'Added'} the alert definition at ${node}`);
    close();
  }

  async function saveFrozen() {
    const length = durationOf(unchanged);
    if (length === (frozen?.unchanged ?? '')) return;

    const texts = { unchanged_for: length };
    if (!frozen) await add('is frozen', texts);
    else if (length) await change(frozen.path, frozen.revision, { texts });
    else await remove(frozen.path);
    void earlier.refresh(); // a retry after a refused limit must not add it twice
  }

  async function add(fault: string, texts: Record<string, string>) {
    const definition = join(site, 'alerts', `${stem}-${crypto.randomUUID().slice(0, 4)}`);
    const label = [...`${subject} ${fault}`].slice(0, 60).join('');
    await create(definition, 'alert', label, { values: { watch }, texts });
  }
</script>

<Dialog
  help="form/limit"
  title="Alert on {subject}"
  submit={saved ? 'Change limit' : 'Add limit'}
  onsubmit={save}
  disabled={!variable || !(hasThreshold || limit.missing?.trim() || unchanged.trim())}
  wide
  {close}
>
  <div class="segments" role="group" aria-label="Which values are bad">
    <button type="button" aria-pressed={!limit.below} onclick={() => (limit.below = false)}>Too high</button>
    <button type="button" aria-pressed={limit.below} onclick={() => (limit.below = true)}>Too low</button>
  </div>
  <LimitFields
    below={limit.below}
    {unit}
    value={(field) => limit[field]}
    placeholder={(field) => (field === 'delay' ? 'At once' : 'None')}
    onchange={(field, text) => (limit[field] = text)}
  />
  <div class="columns">
    <label class="field">
      <span>No data for</span>
      <input class="input" autocomplete="off" placeholder="Automatic" bind:value={limit.missing} />
    </label>
    <label class="field">
      <span>Has not changed for</span>
      <input class="input" autocomplete="off" placeholder="Off" bind:value={unchanged} />
    </label>
  </div>
  <Loaded from={context}><LimitPreview {site} address="{path}:{name}" limit={plain} /></Loaded>
  <p class="hint">It is evaluated at <bdi>{node}</bdi>, and listed under Alerts › Definitions.</p>
  {#snippet footer()}<button type="button" class="button quiet" onclick={showAll}>Advanced…</button>{/snippet}
</Dialog>

<style>
  .segments {
    align-self: flex-start;
  }
</style>
