<!-- Creates a dashboard from ticked values, or changes its name, description and range. -->
<script lang="ts">
  import { untrack } from 'svelte';
  import { Resource } from '../../api/resource.svelte';
  import { change, create, describe, find } from '../../api/tree';
  import { base, join, parent, slug, title } from '../../format/paths';
  import { DAY, duration, HOUR, MINUTE } from '../../format/time';
  import { durationText } from '../../history/period';
  import VariableBrowser from '../../history/VariableBrowser.svelte';
  import { useSites } from '../../state/overview.svelte';
  import { route } from '../../state/route.svelte';
  import { session } from '../../state/session.svelte';
  import Dialog from '../../ui/Dialog.svelte';
  import { rootOf, widgetFor, widgetText, type Dashboard } from './model';

  let { dashboard, close }: { dashboard?: Dashboard; close: () => void } = $props();

  const MAX_TICKED = 24;
  const sites = useSites();
  let label = $state(untrack(() => (dashboard ? title(dashboard.context) : '')));
  let description = $state(untrack(() => dashboard?.description ?? ''));
  let range = $state(untrack(() => dashboard?.range ?? 6 * HOUR));
  const ranges = untrack(() => [...new Set([15 * MINUTE, HOUR, 6 * HOUR, DAY, 7 * DAY, 30 * DAY, range])]);

  /** Folders named dashboards, and the subtrees that the user's rules give them to configure. */
  const found = new Resource((signal) => find({ kind: 'folder', text: 'dashboards', limit: 1000 }, signal));
  const folders = $derived.by(() => {
    const named = found.value?.children.map((c) => c.path).filter((path) => base(path) === 'dashboards') ?? [];
    const granted = (session.who?.rules ?? []).flatMap((rule) => /^(\/[^* ]*?)\/\*\* /.exec(rule)?.[1] ?? []);
    const allowed = (all: string[]) => all.filter((path) => session.can(join(path, 'new'), 'configure'));
    return allowed(named).length || !found.value ? allowed(named) : [...new Set(allowed(['/dashboards', ...granted]))];
  });
  let chosen = $state<string>();
  const folder = $derived(chosen ?? folders.find((path) => path === '/dashboards') ?? folders[0]);

  let picked = $state<string[]>([]);
  const siteRoot = $derived(sites.of(folder ?? '/')?.path ?? '/');

  const namesakes = new Resource((signal) => find({ kind: 'dashboard', text: 'overview', limit: 1000 }, signal));
  const freeLabel = $derived.by(() => {
    const taken = namesakes.value?.children.map((child) => child.path) ?? [];
    let free = 'Overview';
    for (let n = 2; taken.includes(join(folder ?? '', slug(free))); n++) free = `Overview ${n}`;
    return free;
  });

  async function tickedWidgets(): Promise<string> {
    const root = siteRoot === '/' ? '/' : rootOf(await describe(folder ?? '/'));
    return widgetText(await Promise.all(picked.map((address) => widgetFor(root, address))));
  }

  async function save() {
    const [values, texts] = [{ description }, { range: durationText(range) }];
    if (dashboard) {
      await change(dashboard.context.path, dashboard.context.revision, { label, settings: values, texts });
    } else {
      const name = label.trim() || freeLabel;
      const path = join(folder ?? '', slug(name) || `dashboard-${crypto.randomUUID().slice(0, 8)}`);
      await create(path, 'dashboard', name, { values: { ...values, widgets: await tickedWidgets() }, texts });
      route.go(route.to('dashboards', { path }));
    }
    close();
  }
</script>

<Dialog
  help="kind/dashboard"
  title={dashboard ? 'Name and range' : 'New dashboard'}
  submit={dashboard ? 'Save' : 'Create'}
  onsubmit={save}
  disabled={!dashboard && !folder}
  wide={!dashboard}
  {close}
>
  <div class={dashboard ? 'stack' : 'columns'}>
    <label class="field">
      <span>Name</span><input
        class="input"
        required={Boolean(dashboard)}
        placeholder={dashboard ? '' : freeLabel}
        bind:value={label}
      />
    </label>
    <label class="field"><span>Description</span><input class="input" bind:value={description} /></label>
    <label class="field">
      <span>Charts show the last</span>
      <select class="input" bind:value={range}>
        {#each ranges as one (one)}<option value={one}>{duration(one)}</option>{/each}
      </select>
    </label>
  </div>
  {#if !dashboard && folders.length > 1}
    <label class="field">
      <span>Store it at</span>
      <select class="input" bind:value={() => folder, (path) => (chosen = path)}>
        {#each folders as path (path)}
          {const site = $derived(sites.of(path))}
          <option value={path}>{site?.path === parent(path) ? sites.title(site) : path}</option>
        {/each}
      </select>
    </label>
    <p class="hint">A site's dashboard shows what that site sees, and works there even while its link is down.</p>
  {:else if !dashboard && found.value && !folder}
    <p class="notice" data-tone="warning">There is no folder that you may configure.</p>
  {/if}
  {#if !dashboard && folder}
    <p class="soft">Tick up to {MAX_TICKED} values. Each becomes a widget, which you can change later.</p>
    {#key siteRoot}<VariableBrowser bind:picked limit={MAX_TICKED} offer="values" root={siteRoot} />{/key}
  {/if}
</Dialog>
