<!-- One dashboard: shown, or edited in place. Saving never overwrites another user's change unnoticed. -->
<script lang="ts">
  import { untrack } from 'svelte';
  import { Action, Resource } from '../../api/resource.svelte';
  import { describe, remove } from '../../api/tree';
  import { toastRemoved } from '../../changes/removal';
  import { join, parent, title } from '../../format/paths';
  import { enterWall } from '../../frame/wall';
  import { paramsOf, periodOf } from '../../history/period';
  import PeriodPicker from '../../history/PeriodPicker.svelte';
  import { openDialog, toast } from '../../state/overlays.svelte';
  import { useSites } from '../../state/overview.svelte';
  import { route } from '../../state/route.svelte';
  import { session } from '../../state/session.svelte';
  import Confirm from '../../ui/Confirm.svelte';
  import Empty from '../../ui/Empty.svelte';
  import Failure from '../../ui/Failure.svelte';
  import Icon from '../../ui/Icon.svelte';
  import Loaded from '../../ui/Loaded.svelte';
  import Menu, { type MenuItem } from '../../ui/Menu.svelte';
  import Status from '../../ui/Status.svelte';
  import { Choices } from './choices.svelte';
  import DetailsDialog from './DetailsDialog.svelte';
  import { Draft, drafts } from './draft.svelte';
  import DuplicateDialog from './DuplicateDialog.svelte';
  import Grid from './Grid.svelte';
  import { dashboardOf, saveWidgets, type Dashboard } from './model';
  import Pickers from './Pickers.svelte';
  import PickersDialog from './PickersDialog.svelte';
  import { removeUnused } from './plans';
  import WidgetDialog from './WidgetDialog.svelte';

  let { path }: { path: string } = $props();

  const sites = useSites();
  const loaded = new Resource(async (signal) => dashboardOf(await describe(path, signal)), 5000);
  const choices = new Choices(() => loaded.value);
  const unpicked = $derived(choices.picks.find((pick) => !pick.choice));
  const saving = new Action();
  let draft = $state.raw(untrack(() => drafts.get(path)));

  const wall = $derived(Boolean(route.params.wall));
  const periodText = $derived(JSON.stringify(periodOf(route.params, loaded.value?.range ?? 0)));
  const period = $derived(JSON.parse(periodText) as ReturnType<typeof periodOf>);
  const editable = $derived(session.can(path, 'configure'));
  const conflict = $derived(draft && !saving.busy && JSON.stringify(loaded.value?.widgets) !== draft.base);

  function edit({ widgets }: Dashboard): Draft {
    draft ??= new Draft(widgets);
    drafts.set(path, draft);
    return draft;
  }

  function add(dashboard: Dashboard) {
    openDialog(WidgetDialog, { dashboard, scope: choices.scope, onapply: (widget) => edit(dashboard).add(widget) });
  }

  function leave(dashboard: Dashboard) {
    drafts.delete(path);
    [draft, saving.problem] = [undefined, undefined];
    removeUnused(dashboard, dashboard.widgets).catch(() => {}); // the next edit tries again
  }

  async function save(dashboard: Dashboard) {
    const widgets = draft?.widgets ?? [];
    await saveWidgets(dashboard.context, widgets);
    leave((loaded.value = { ...dashboard, widgets }));
    toast('Dashboard saved');
  }

  function actions(dashboard: Dashboard): MenuItem[] {
    const name = title(dashboard.context);
    const run = async () => {
      await remove(path);
      toastRemoved(name, [path]);
      route.replace(route.to('dashboards'));
    };
    const text = 'The dashboard will be removed for everyone. The values that it shows are not affected.';
    const own: MenuItem[] = [
      { label: 'Name and range…', icon: 'edit', run: () => openDialog(DetailsDialog, { dashboard }) },
      {
        label: dashboard.pickers.length ? 'Pickers…' : 'Add a host picker…',
        icon: 'rows',
        run: () => openDialog(PickersDialog, { dashboard, scope: choices.scope }),
      },
      {
        label: 'Remove…',
        icon: 'remove',
        run: () => openDialog(Confirm, { title: `Remove ${name}?`, text, submit: 'Remove', run }),
      },
    ];
    const copy: MenuItem = { label: 'Duplicate…', icon: 'copy', run: () => openDialog(DuplicateDialog, { dashboard }) };
    return [
      { label: 'Wall mode', icon: 'wall', run: enterWall },
      { label: 'Changes', icon: 'audit', run: () => route.go(route.panel({ context: path, tab: 'changes' })) },
      { label: 'Show as context', icon: 'tree', run: () => route.go(route.panel({ context: path })) },
      ...(session.can(join(parent(path), 'new'), 'configure') ? [copy] : []),
      ...(editable ? own : []),
    ];
  }
</script>

<div class="view">
  <Loaded from={loaded}>
    {#snippet children(dashboard)}
      {const { context, root, description } = $derived(dashboard)}
      <header class={['bar', { wall }]}>
        <div class="row grow name">
          {#if !wall}<a class="muted wide-only" href={route.to('dashboards')}>Dashboards</a>
            <span class="muted wide-only" aria-hidden="true">/</span>{/if}
          <h1 class="clip" title={description}>{title(context)}</h1>
          {#if root !== '/'}<span class="muted clip wide-only">{sites.title(sites.of(root))}</span>{/if}
          {#if context.stale}<Status word="stale" text="Unreachable" badge />{/if}
          {#if typeof period !== 'number'}<span class="badge" title="Values and alerts are still those of now">
              Charts show the past
            </span>{/if}
        </div>
        {#if draft && !wall}
          <button class="button" onclick={() => add(dashboard)}><Icon name="add" />Add widget</button>
          <button class="button quiet" onclick={() => leave(dashboard)}>{draft.changed ? 'Discard' : 'Cancel'}</button>
          <button class="button primary" disabled={saving.busy} onclick={() => saving.run(() => save(dashboard))}>
            {conflict ? 'Overwrite' : 'Save'}
          </button>
        {:else if !wall}
          <div class="period">
            <PeriodPicker {period} onchange={(chosen) => route.go(route.with(paramsOf(chosen)))} />
          </div>
          {#if editable}<button class="button" disabled={Boolean(context.stale)} onclick={() => edit(dashboard)}>
              <Icon name="edit" size={13} />Edit
            </button>{/if}
          <Menu label="Dashboard actions" items={actions(dashboard)} />
        {/if}
      </header>
      {#if conflict}
        <p class="notice" data-tone="warning" role="alert">
          <Icon name="warning" />Someone else changed this dashboard while you were editing. Discard your changes to see
          theirs.
        </p>
      {:else if saving.problem}<div class="failure"><Failure problem={saving.problem} /></div>{/if}
      {#if choices.picks.length}<Pickers {choices} {root} />{/if}
      {#if dashboard.pickers.length !== choices.picks.length}
        <Loaded from={choices.lists}><span></span></Loaded>
      {:else if unpicked}
        <Empty
          icon="search"
          title={unpicked.wanted
            ? `${unpicked.wanted} is not among the choices`
            : `Nothing matches ${unpicked.picker.pattern}`}
          text="It does not exist, does not match the picker, or you do not have the right to see it."
        />
      {:else if (draft ?? dashboard).widgets.length}
        <!-- Nothing of the previous pick survives a switch: no value, no chart and no open command. -->
        {#key choices.key}<Grid {dashboard} draft={wall ? undefined : draft} {period} {choices} />{/key}
      {:else}
        <Empty icon="dashboards" title="This dashboard is empty" text="Widgets show values, charts, alerts and more.">
          {#if editable}<button class="button primary" onclick={() => add(dashboard)}>Add a widget</button>{/if}
        </Empty>
      {/if}
    {/snippet}
  </Loaded>
</div>

<style>
  .view {
    background: var(--canvas);
  }
  header {
    min-height: 0;
    padding: 12px 12px 0 16px;
    border-bottom: 0;
  }
  .name {
    min-width: 140px;
  }
  h1 {
    flex: 0 0 auto;
    max-width: 100%;
  }
  a:hover {
    color: var(--text);
  }
  .notice,
  .failure {
    margin: 12px 12px 0;
  }
  @media (max-width: 760px) {
    header {
      padding: 8px 8px 0;
    }
    .name {
      flex-wrap: wrap;
      padding-left: 8px;
    }
    .period {
      order: 1;
      width: 100%;
    }
  }
</style>
