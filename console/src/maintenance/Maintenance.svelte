<!-- The current and planned maintenance windows of this node and of those below it. -->
<script lang="ts">
  import { Resource } from '../api/resource.svelte';
  import { timeKey } from '../format/order';
  import { base, join, title } from '../format/paths';
  import { duration, exact, MINUTE, parseDuration } from '../format/time';
  import CreateDialog from '../forms/CreateDialog.svelte';
  import PathPicker from '../forms/PathPicker.svelte';
  import { clock } from '../state/clock.svelte';
  import { openDialog } from '../state/overlays.svelte';
  import { useSites } from '../state/overview.svelte';
  import { route } from '../state/route.svelte';
  import { session } from '../state/session.svelte';
  import Empty from '../ui/Empty.svelte';
  import Icon from '../ui/Icon.svelte';
  import Loaded from '../ui/Loaded.svelte';
  import SortedTable from '../ui/SortedTable.svelte';
  import Status from '../ui/Status.svelte';
  import Time from '../ui/Time.svelte';
  import EndDialog from './EndDialog.svelte';
  import MaintenanceDialog from './MaintenanceDialog.svelte';
  import { isInEffect, isOver, isPlanned, loadWindows, timesOf, type Window } from './windows';

  const sites = useSites();
  const over = new Set<string>();
  const list = new Resource((signal) => loadWindows(over, signal), 5000);
  const windows = $derived(
    (list.value ?? [])
      .map((w) => ({ ...w, parts: w.parts.filter((part) => !isOver(part, clock.now)) }))
      .filter((w) => w.parts.length + w.queued.length > 0)
      .sort((a, b) => stateOf(a).localeCompare(stateOf(b)) || a.key.localeCompare(b.key)),
  );

  const nodeOf = (path: string) => sites.title(sites.of(path)) || session.nodeName;
  const nameOf = ({ parts: [first], key }: Window) => (first ? title(first) : base(key));
  const covered = ({ parts: [first] }: Window) =>
    (first?.paths.split(',') ?? []).map((path) => join(sites.of(first?.path ?? '')?.path ?? '', path.trim()));
  const mayEnd = ({ parts }: Window) =>
    !parts.length || session.canRelatedAnywhere('operate') || parts.some((part) => session.can(part.path, 'configure'));

  function stateOf(window: Window): string {
    const { parts } = window;
    const first = parts.find((part) => part.enabled !== 'false');
    if (!first) return parts.length ? 'Switched off' : 'Queued';
    return isPlanned(first, clock.now) ? 'Planned' : first.at && !isInEffect(window) ? 'Recurring' : 'Current';
  }

  const verbOf = ({ parts }: Window) => (parts.every((part) => isPlanned(part, clock.now)) ? 'Cancel' : 'End');

  const confirmEnd = (window: Window) =>
    openDialog(EndDialog, { window, name: nameOf(window), verb: verbOf(window), nodeOf });

  const choose = () =>
    openDialog(PathPicker, {
      title: 'Choose sites and devices',
      root: '/',
      chosen: [],
      onchoose: (paths: string[]) => paths.length && openDialog(MaintenanceDialog, { paths }),
    });

  const advanced = () =>
    openDialog(CreateDialog, {
      noun: 'maintenance window',
      site: session.tenant?.home ?? '/',
      folder: '/maintenance',
      anywhere: !session.tenant,
      accepts: (kind) => kind.name === 'maintenance',
    });
</script>

<div class="view">
  <div class="bar">
    <h1 class="grow">Maintenance</h1>
    {#if session.canAnywhere('configure') || session.canRelatedAnywhere('operate')}
      <button class="button quiet wide-only" title="A window with patterns" onclick={advanced}> Advanced… </button>
      <button class="button primary" onclick={choose}><Icon name="maintenance" />Maintenance for…</button>
    {/if}
  </div>
  <Loaded from={list}>
    {#if windows.length === 0}
      <Empty
        icon="maintenance"
        title="No current or planned windows"
        text="Choose “Maintenance for…” on a device, a site or an alert. Only windows that your rights and the sites' exports include are listed."
      />
    {:else}
      <!-- svelte-ignore a11y_no_noninteractive_tabindex (a scrolling region must be reachable by keyboard) -->
      <div class="scroll" role="region" aria-label="Maintenance windows" tabindex="0">
        <SortedTable
          rows={windows}
          key={(w) => w.key}
          columns={[
            { title: 'State', by: stateOf, class: 'wide-only' },
            { title: 'Window', by: nameOf },
            { title: 'Starts', by: (w) => timeKey(timesOf(w).starts), class: 'wide-only' },
            { title: 'Ends', by: (w) => timeKey(timesOf(w).ends) },
            { title: 'Actions' },
          ]}
        >
          {#snippet children(window)}
            {const first = $derived(window.parts[0])}
            {const { starts, ends } = $derived(timesOf(window))}
            <tr>
              <td class="wide-only"><span class="badge">{stateOf(window)}</span></td>
              <td class="fill about">
                <strong><bdi>{nameOf(window)}</bdi></strong>
                {#if first?.comment}<bdi class="soft">{first.comment}</bdi>{/if}
                {#if first}
                  <p class="hint">
                    {covered(window).slice(0, 3).join(', ')}
                    {#if covered(window).length > 3}and {covered(window).length - 3} more{/if}
                    {#if first.at}
                      · {first.days || 'daily'} at {first.at} ({first.timezone}) for {duration(
                        parseDuration(first.duration),
                      )}
                    {/if}
                    {#if Date.parse(starts ?? '') > clock.now}· starts <Time at={starts} />{/if}
                    {#if first.author}· by {first.author}{/if}
                  </p>
                {/if}
                <div class="row wrapping nodes">
                  {#each window.parts as part (part.path)}
                    <a class={['badge', { stale: part.stale }]} href={route.panel({ context: part.path })}>
                      <bdi>{nodeOf(part.path)}</bdi>{part.stale ? '(unreachable)' : ''}
                    </a>
                  {/each}
                  {#each window.queued as { id, path, operation } (id)}
                    <Status
                      word="queued"
                      tone="warning"
                      text="{operation === 'create' ? 'Queued' : 'Change queued'} for {nodeOf(path)}"
                      badge
                    />
                  {/each}
                </div>
              </td>
              <td class="wide-only"><Time at={starts} /></td>
              <td>
                {#if ends}<time datetime={ends} title={exact(ends)}>
                    in {duration(Math.ceil((Date.parse(ends) - clock.now) / MINUTE) * MINUTE)}
                  </time>{:else}<span class="muted">–</span>{/if}
              </td>
              <td class="right">
                {#if mayEnd(window)}
                  <button
                    class="button compact"
                    aria-label="{verbOf(window)} the maintenance of {nameOf(window)}"
                    onclick={() => confirmEnd(window)}
                  >
                    {verbOf(window)}
                  </button>
                {:else}<span class="badge">Needs configure</span>{/if}
              </td>
            </tr>
          {/snippet}
        </SortedTable>
      </div>
    {/if}
  </Loaded>
</div>

<style>
  .scroll .about {
    padding-block: 8px;
    white-space: normal;
    overflow-wrap: anywhere;
  }
  .nodes {
    gap: 4px;
    margin-top: 4px;
  }
  .nodes a {
    height: 24px;
  }
</style>
