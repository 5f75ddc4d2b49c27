<!-- Adds a display, or edits its playlist and paths. -->
<script lang="ts">
  import { onMount } from 'svelte';
  import { Action, Resource } from '../../api/resource.svelte';
  import { change, create, describe, find } from '../../api/tree';
  import { base, slug, title } from '../../format/paths';
  import { caption } from '../../format/words';
  import { openDialog } from '../../state/overlays.svelte';
  import { useSites } from '../../state/overview.svelte';
  import Dialog from '../../ui/Dialog.svelte';
  import Failure from '../../ui/Failure.svelte';
  import Icon from '../../ui/Icon.svelte';
  import { includes, minimal, needsOf } from '../dashboards/needs';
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
  let typedPaths = $state<string>();
  let dwell = $state('30s');
  let entries = $state([{ target: 'situation', span: '' }]);
  let revision = $state('');
  const name = $derived(typedName ?? slug(label));
  const targets = $derived(entries.map(({ target }) => target.split('?')[0] ?? ''));
  /** The dashboards of the playlist, as a text, so that only another choice loads their needs again. */
  const shown = $derived(targets.filter((target) => target.startsWith('/')).join());
  const needs = new Resource((signal) => needsOf(split(shown), signal));
  const proposed = $derived(minimal([...(needs.value?.shown ?? []), ...(needs.value?.own ?? [])]));
  const paths = $derived(typedPaths ?? proposed.join(', '));
  const missing = $derived(needs.value?.shown.filter((needed) => !includes(split(paths), needed)) ?? []);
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
    [typedPaths, dwell] = [split(settings.paths).join(', '), String(settings.dwell ?? dwell)];
    entries = split(settings.playlist ?? 'situation').map((entry) => {
      const [target = '', span = ''] = entry.split(/ +/);
      return { target, span };
    });
  }
  onMount(() => void (path && action.run(() => load(path))));

  async function save() {
    const listed = split(paths);
    const { own } = await needsOf(split(shown));
    const allowed = [...listed, ...own.filter((needed) => !includes(listed, needed))];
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
      <option value="/**/devices">All devices</option>
      <option value="/">Everywhere</option>
      {#each sites.remote as site (site.via?.join())}<option value={site.path}>{sites.title(site)}</option>{/each}
    </datalist>
    <label class="field">
      <span>Paths</span><input
        class="input mono"
        required
        list="display-sites"
        value={paths}
        oninput={(e) => (typedPaths = e.currentTarget.value)}
      />
    </label>
    <p class="hint">
      The display can view what is below these paths, separated by commas, and the dashboards of its playlist. It can
      change nothing, and never reads where notifications go.
      {#if targets.some((target) => !target.startsWith('/'))}Add the sites or devices that its views should show.{/if}
    </p>
    {#if missing.length}
      <div class="row">
        <p class="hint grow wrap">The dashboards also show {missing.join(', ')}.</p>
        <button type="button" class="button" onclick={() => (typedPaths = [...split(paths), ...missing].join(', '))}>
          Add to paths
        </button>
      </div>
    {/if}
    <Failure problem={needs.problem} />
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
