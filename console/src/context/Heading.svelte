<script lang="ts">
  import { Resource } from '../api/resource.svelte';
  import { describe, ownKinds, remove } from '../api/tree';
  import type { Context } from '../api/types';
  import { lossesOf, previewPurge, purge } from '../api/withdrawal';
  import { toastRemoved, undoOutlook } from '../changes/removal';
  import EarlierDevice from '../device/EarlierDevice.svelte';
  import { isFailing, worst, type Faults } from '../device/faults.svelte';
  import Identity from '../device/Identity.svelte';
  import { BACNET_OBJECT, isDevice } from '../device/layout';
  import { base, join, lineage, parent, title, within } from '../format/paths';
  import { tagText } from '../format/tags';
  import { duration, parseDuration } from '../format/time';
  import CallDialog from '../forms/CallDialog.svelte';
  import ConfirmEdit from '../forms/ConfirmEdit.svelte';
  import CreateDialog from '../forms/CreateDialog.svelte';
  import MaintenanceButton from '../maintenance/MaintenanceButton.svelte';
  import MaintenanceNotice from '../maintenance/MaintenanceNotice.svelte';
  import { alerts } from '../state/alerts.svelte';
  import { useCheckNodes } from '../state/checks.svelte';
  import { loadDialog, openDialog, toast, toastFailure } from '../state/overlays.svelte';
  import { useSites } from '../state/overview.svelte';
  import { route } from '../state/route.svelte';
  import { session } from '../state/session.svelte';
  import { ownRoot } from '../state/tenant';
  import Confirm from '../ui/Confirm.svelte';
  import Icon from '../ui/Icon.svelte';
  import Menu, { type MenuItem } from '../ui/Menu.svelte';
  import Status from '../ui/Status.svelte';
  import Time from '../ui/Time.svelte';
  import { mayAccept, mayOverride } from '../views/checks/accept';
  import { copyDevice } from '../views/devices/copy';

  interface Props {
    path: string;
    context: Context | undefined;
    faults: Faults;
    /** The side panel shows another context. */
    covered: boolean;
    link: (path: string) => string;
  }
  let { path, context, faults, covered, link }: Props = $props();

  /** Read-only functions, which get a button that runs them without a confirmation. */
  const CHECKS = new Map([
    ['poll_now', 'Test'],
    ['test', 'Send a test'],
    ['deliveries', 'Deliveries'],
    ['explain', 'Explain'],
    ['preview', 'Preview'],
    ['doctor', 'Check health'],
  ]);

  const declared = new Resource(ownKinds);
  const traits = $derived(declared.value?.find((kind) => kind.name === context?.kind)?.traits);
  const sites = useSites();
  const site = $derived(sites.of(path));
  const name = $derived(site?.path === path && !context?.label ? sites.title(site) : title(context ?? { path }));
  const text = (variable: string) => String(context?.variables.find((v) => v.name === variable)?.value ?? '');
  const stale = $derived(context?.stale ?? site?.stale);
  /** A device that answers is not OK while one of its parts has an alert. */
  const alert = $derived(alerts.active.find((a) => (text('state') ? within(a.path, path) : a.path === path)));
  /** A device is not OK while a check fails, even if its alert waits for a delay, is shelved, or is hidden. */
  const failing = $derived(text('state') ? (faults.checks?.filter(isFailing) ?? []) : []);
  const severity = $derived(
    alert?.severity ??
      (text('state') === 'ok'
        ? worst([...faults.alerts.map((a) => a.severity), ...failing.filter((c) => c.alert).map((c) => c.state)])
        : undefined),
  );
  const pending = $derived(worst(failing.filter((c) => !c.alert).map((c) => c.state)));
  const trouble = $derived(text('last_error') || text('problem'));
  const interval = $derived(
    parseDuration(String(context?.settings.find((s) => s.name === 'poll_interval')?.value ?? '')),
  );
  const actual = $derived(parseDuration(text('actual_interval')));
  // A BACnet object's preview needs a command, and belongs to that dialog.
  const offered = $derived(context?.kind === BACNET_OBJECT ? [] : context?.functions);
  const checks = $derived(
    offered?.filter((f) => CHECKS.has(f.name) && session.can(path, f.right) && !(f.local && context?.via?.length)) ??
      [],
  );
  const checkNodes = useCheckNodes();
  const drills = $derived(
    context && isDevice(context) && !stale && checkNodes.at(path).find((node) => mayAccept(node, path)),
  );
  /** The node below that would connect a tunnel to the device. A tenant's worker connects none. */
  const reachedBy = $derived.by(() => {
    const onWorker = /\/tenants\/[^/]+\/devices\//.test(path);
    return context && isDevice(context) && !onWorker && session.can(path, 'configure')
      ? context.via?.at(-1)
      : undefined;
  });

  const drill = () => drills && loadDialog(import('../device/DrillDialog.svelte'), { path, name, checks: drills.path });

  async function removeIt() {
    await remove(path);
    toastRemoved(name, [path]);
    route.replace(route.params.context ? route.panel() : link(parent(path)));
  }

  async function askToRemove(warning: string) {
    const losses = await lossesOf({ path, remove: { below: true } });
    const warnings = [warning, ...losses];
    openDialog(ConfirmEdit, { title: `Remove ${name}?`, warnings, submit: 'Remove', run: removeIt });
  }

  async function askToPurge() {
    const run = () => purge(path).then(() => toast('Purged. Each node deletes the history once it is connected.'));
    openDialog(Confirm, { title: 'Purge withdrawn history?', text: await previewPurge(path), submit: 'Purge', run });
  }

  async function renameSite() {
    loadDialog(import('../forms/RenameDialog.svelte'), { context: await describe(join(path, 'system')) });
  }

  function addBelow() {
    const root = site?.path ?? '/';
    const folder = root === '/' ? path : path.slice(root.length) || '/';
    const top = /^(\/tenants\/[^/]+)?\/[^/]*/.exec(folder)?.[0] ?? '/';
    openDialog(CreateDialog, {
      noun: 'context',
      site: root,
      folder,
      accepts: (k) => k.name === 'folder' || (k.device ? top.endsWith('/devices') : k.folder === top),
    });
  }

  const items = $derived.by(() => {
    const list: MenuItem[] = [
      {
        label: 'Copy path',
        icon: 'copy',
        run: () => navigator.clipboard.writeText(path).then(() => toast('Copied'), toastFailure),
      },
    ];
    if (route.params.context)
      list.unshift({ label: 'Show in Tree', icon: 'tree', run: () => route.go(route.to('tree', { path })) });
    if (context?.kind === 'dashboard')
      list.unshift({
        label: 'Open dashboard',
        icon: 'dashboards',
        run: () => route.go(route.to('dashboards', { path })),
      });
    if (site?.path === path && session.can(join(path, 'system'), 'configure'))
      list.push({ label: 'Rename site…', icon: 'edit', run: () => renameSite().catch(toastFailure) });
    if (site?.path === path && site.via?.length === 1 && session.can('/mounts', 'administer'))
      list.push(
        {
          label: 'Move site…',
          icon: 'edit',
          run: () => loadDialog(import('../forms/MoveSiteDialog.svelte'), { path, name }),
        },
        {
          label: 'Move below a region…',
          icon: 'link',
          run: () => loadDialog(import('../forms/RelinkSiteDialog.svelte'), { path, name }),
        },
        {
          label: 'Retire site…',
          icon: 'remove',
          run: () => loadDialog(import('../forms/RetireDialog.svelte'), { path, name }),
        },
      );
    const root = site?.path ?? '/';
    const supports = session.can(join(root, 'system'), 'administer');
    if (supports && (root === path || context?.kind === 'node')) {
      const of = site ? sites.title(site) : session.nodeName;
      list.push({
        label: 'Support…',
        icon: 'desk',
        run: () => loadDialog(import('../forms/support/SupportDialog.svelte'), { root, name: of }),
      });
    }
    if ((supports || reachedBy) && context && isDevice(context))
      list.push({
        label: 'Test the network…',
        icon: 'discover',
        run: () =>
          loadDialog(import('../forms/support/NetworkTestDialog.svelte'), { root, path, name, onlyPing: !supports }),
      });
    if (reachedBy)
      list.push({
        label: 'Reach…',
        icon: 'tunnel',
        run: () => loadDialog(import('../forms/support/ReachDialog.svelte'), { path, name, node: reachedBy }),
      });
    if (drills) list.push({ label: 'Start a drill…', icon: 'alerts', run: drill });
    if (!context || !session.can(path, 'configure')) return list;
    const node = isDevice(context) && checkNodes.at(path).find((one) => mayOverride(one, path));
    const longer = () => node && loadDialog(import('../views/checks/DownDelayDialog.svelte'), { node, path, name });
    if (node) list.push({ label: 'Give this device longer…', icon: 'shelve', run: longer });
    const rename = context.kind === 'node' ? 'Rename site…' : 'Rename or move…';
    list.push({
      label: rename,
      icon: 'edit',
      run: () => loadDialog(import('../forms/RenameDialog.svelte'), { context }),
    });
    if (context.kind === 'node' && context.via?.length) return list;
    if (isDevice(context))
      list.push({ label: 'Copy device…', icon: 'copy', run: () => copyDevice(context, site?.path ?? '/') });
    if (isDevice(context) && sites.remote.length > 0)
      list.push({
        label: 'Hand over to another site…',
        icon: 'edit',
        run: () => loadDialog(import('../forms/HandoverDialog.svelte'), { path, name, root: site?.path ?? '/' }),
      });
    list.push({
      label: 'Edit tags…',
      icon: 'tag',
      run: () => loadDialog(import('../forms/RenameDialog.svelte'), { context, tagsOnly: true }),
    });
    if (['folder', 'devices', 'rules'].includes(context.kind))
      list.push({ label: 'Add below…', icon: 'add', run: addBelow });
    const provides =
      context.kind === 'link' && context.settings.some((s) => s.name === 'role' && s.value === 'provider');
    if (provides && !context.via?.length && session.can(path, 'administer'))
      list.push({ label: 'Purge withdrawn history…', icon: 'remove', run: () => askToPurge().catch(toastFailure) });
    if (!(declared.value ?? declared.problem) || traits?.fixed) return list;
    const users = text('used_by') && `It is used by ${text('used_by')}, which will fail without it. `;
    const warning = `${users}${path} and everything below it will be removed at ${site?.name ?? session.nodeName}. ${undoOutlook(traits)}`;
    return [
      ...list,
      {
        label: 'Remove…',
        icon: 'remove',
        run: () => askToRemove(warning).catch(toastFailure),
      } satisfies MenuItem,
    ];
  });
</script>

<header class={{ 'of-device': context && isDevice(context) }}>
  <div class="row wrapping">
    <h2 class="clip" title={name}><bdi>{name}</bdi></h2>
    {#if context}<span class="badge wide-only" title={context.description}>{context.kind}</span>{/if}
    {#if stale}
      <Status word="stale" badge />
    {:else if pending && worst([severity, pending]) !== severity && text('state') === 'ok'}
      <Status word={pending} text="Problem pending" badge />
    {:else if severity || text('state')}
      <Status word={severity ?? text('state')} badge />
    {/if}
    <span class="grow"></span>
    {#if site?.path === path || context?.functions.some((f) => f.name === 'poll_now')}
      <MaintenanceButton paths={[path]} label={name} />
    {/if}
    {#each checks as fn (fn.name)}
      <button class="button" onclick={() => context && openDialog(CallDialog, { context, fn, atOnce: true })}>
        {CHECKS.get(fn.name)}
      </button>
    {/each}
    {#if drills}
      <button class="button wide-only" onclick={drill}>Drill</button>
    {/if}
    <Menu label="Actions" {items} />
  </div>
  {#if context && isDevice(context)}<Identity {context} />{/if}
  <nav class="muted small" aria-label={covered ? 'Path behind the panel' : 'Path'}>
    {#each lineage(path).filter((step) => !within(ownRoot(), step)) as step (step)}<span aria-hidden="true">/</span><a
        href={link(step)}
      >
        {base(step)}
      </a>{/each}
  </nav>
  {#if context?.tags}
    <div class="row wrapping tags">
      {#each Object.entries(context.tags) as [key, value] (key)}
        <span class="badge" title="Set by {context.tag_sources?.[key]}">{tagText(`${key}=${value}`)}</span>
      {/each}
    </div>
  {/if}
</header>
{#if stale}
  <div class="notice stale" data-tone="unknown" role="status">
    <Icon name="offline" />
    <p class="toned">
      <strong>Stale for <Time at={stale} bare />.</strong>
      {sites.title(site) || 'Its node'} cannot be reached, so these are the last known values.
    </p>
  </div>
{:else if trouble}
  <div class="notice" data-tone="error" role="status">
    <Icon name="warning" />
    <p>{trouble}</p>
  </div>
{/if}
{#if context && isDevice(context)}
  <MaintenanceNotice {path} kind={context.kind} />
  <EarlierDevice {context} />
{:else if site?.path === path}
  <MaintenanceNotice path={join(path, 'system')} kind="node" />
{/if}
{#if !stale && interval > 0 && actual > interval}
  <div class="notice" data-tone="normal" role="status">
    <Icon name="shelve" />
    <p>Polled every {duration(actual)} instead of every {duration(interval)}, because a poll takes longer than that.</p>
  </div>
{/if}
{#if text('health_note')}
  <div class="notice" data-tone="normal" role="status">
    <Icon name="info" />
    <p>{text('health_note')}</p>
  </div>
{/if}

<style>
  header {
    flex: none;
    padding: 14px var(--header-inset, 16px) 6px 16px;
  }
  /* A device has more tabs than fit in a line. A phone scrolls them. */
  @media (min-width: 761px) {
    header ~ :global(nav) {
      flex-wrap: wrap;
    }
  }
  h2 {
    font-size: 16px;
    letter-spacing: -0.01em;
  }
  nav {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    gap: 0 3px;
  }
  .tags {
    gap: 4px;
  }
  nav a {
    padding-block: 4px;
  }
  nav a:hover {
    color: var(--accent);
  }
  .notice {
    flex: none;
    margin: 4px 16px;
  }
</style>
