<!-- Adds a display, or edits its playlist and paths. -->
<script lang="ts">
  import { onMount } from 'svelte';
  import { asProblem } from '../../api/http';
  import { Action, Resource } from '../../api/resource.svelte';
  import { change, create, describe, find } from '../../api/tree';
  import { base, slug, title, within } from '../../format/paths';
  import { caption } from '../../format/words';
  import { openDialog } from '../../state/overlays.svelte';
  import { useSites } from '../../state/overview.svelte';
  import Dialog from '../../ui/Dialog.svelte';
  import Icon from '../../ui/Icon.svelte';
  import { dashboardOf, resolve } from '../dashboards/model';
  import DisplayLinkDialog from './DisplayLinkDialog.svelte';

  let { path, close }: { path?: string; close: () => void } = $props();

  const VIEWS = ['situation', 'alerts', 'devices', 'events', 'network'];
  const split = (text: unknown) =>
    String(text ?? '')
      .split(/[,\n]/)
      .map((part) => part.trim())
      .filter(Boolean);

  const sites = useSites();
  const action = new Action();
  const dashboards = new Resource((signal) => find({ kind: 'dashboard', limit: 1000 }, signal));
  let label = $state('');
  let typedName = $state<string>();
  let paths = $state('/');
  let dwell = $state('30s');
  let entries = $state([{ target: 'situation', span: '' }]);
  let revision = $state('');
  const name = $derived(typedName ?? slug(label));
  const choices = $derived(
    new Map([
      ...VIEWS.map((view) => [view, caption(view)] as const),
      ...(dashboards.value?.children ?? []).map((d) => [d.path, `${title(d)} (${d.path})`] as const),
    ]),
  );

  async function load(from: string) {
    const stored = await describe(from);
    const settings = Object.fromEntries(stored.settings.map((s) => [s.name, s.value]));
    [label, revision] = [stored.label ?? '', stored.revision];
    [paths, dwell] = [split(settings.paths).join(', '), String(settings.dwell ?? dwell)];
    entries = split(settings.playlist ?? 'situation').map((entry) => {
      const [target = '', span = ''] = entry.split(/ +/);
      return { target, span };
    });
  }
  onMount(() => void (path && action.run(() => load(path))));

  /** Only site plans count, so that a dashboard's author cannot open more to a display. */
  async function picturesOf(dashboard: string): Promise<string[]> {
    const absent = (error: unknown) =>
      ['not-found', 'denied', 'invalid'].includes(asProblem(error).kind) ? undefined : Promise.reject(error);
    const context = await describe(dashboard).catch(absent);
    if (context?.kind !== 'dashboard') return [];
    const { root, widgets } = dashboardOf(context);
    const plans = widgets.flatMap((w) => (w.type === 'plan' && w.path ? [resolve(root, w.path)] : []));
    const found = await Promise.all(plans.map((plan) => describe(plan).catch(absent)));
    return found.flatMap((plan) => (plan?.kind === 'site-plan' ? [plan.path] : []));
  }

  async function save() {
    const allowed = split(paths);
    for (const { target } of entries) {
      const [shown = ''] = target.split('?');
      for (const needed of shown.startsWith('/') ? [shown, ...(await picturesOf(shown))] : [])
        if (!allowed.some((root) => within(needed, root))) allowed.push(needed);
    }
    const playlist = entries.map(({ target, span }) => `${target} ${span}`.trim()).join(', ');
    const texts = { paths: allowed.join(', '), playlist, dwell };
    if (path) {
      await change(path, revision, { label, texts });
    } else {
      await create(`/displays/${name}`, 'display', label, { values: {}, texts });
      openDialog(DisplayLinkDialog, { path: `/displays/${name}`, name: label || name, first: true });
    }
    close();
  }
</script>

<Dialog
  help="kind/display"
  title={path ? `Edit ${label || base(path)}` : 'Add display'}
  submit={path ? 'Save' : 'Add display'}
  disabled={Boolean(path) && !revision}
  onsubmit={save}
  {action}
  {close}
>
  {#if !path || revision}
    <div class="columns">
      <label class="field"><span>Label</span><input class="input" dir="auto" bind:value={label} /></label>
      {#if !path}
        <label class="field">
          <span>Name</span><input
            class="input mono"
            required
            autocapitalize="off"
            value={name}
            oninput={(e) => (typedName = e.currentTarget.value)}
          />
        </label>
      {/if}
    </div>
    <div class="field" role="group" aria-labelledby="display-playlist">
      <span id="display-playlist">Playlist</span>
      {#each entries as entry, i (entry)}
        <div class="row">
          <select class="input grow" aria-label="Entry {i + 1}" bind:value={entry.target}>
            {#each new Set([...choices.keys(), entry.target]) as target (target)}
              <option value={target}>{choices.get(target) ?? target}</option>
            {/each}
          </select>
          <input class="input span" aria-label="Duration {i + 1}" placeholder={dwell} bind:value={entry.span} />
          <button
            type="button"
            class="button quiet icon"
            aria-label="Move entry {i + 1} up"
            disabled={i === 0}
            onclick={() => entries.splice(i - 1, 0, ...entries.splice(i, 1))}
          >
            <Icon name="up" />
          </button>
          <button
            type="button"
            class="button quiet icon"
            aria-label="Remove entry {i + 1}"
            disabled={entries.length === 1}
            onclick={() => entries.splice(i, 1)}
          >
            <Icon name="remove" />
          </button>
        </div>
      {/each}
      <div>
        <button type="button" class="button" onclick={() => entries.push({ target: 'alerts', span: '' })}>
          <Icon name="add" />Add entry
        </button>
      </div>
    </div>
    <datalist id="display-sites">
      <option value="/">Everywhere</option>
      {#each sites.remote as site (site.via?.join())}<option value={site.path}>{sites.title(site)}</option>{/each}
    </datalist>
    <label class="field">
      <span>Paths</span><input class="input mono" required list="display-sites" bind:value={paths} />
    </label>
    <p class="hint">
      The display can view what is below these paths, separated by commas, and the dashboards of its playlist. It can
      change nothing.
    </p>
  {/if}
</Dialog>

<style>
  select {
    min-width: 0;
  }
  .span {
    flex: none;
    width: 64px;
  }
</style>
