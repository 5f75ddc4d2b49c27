<!-- Alerts, grouped by root cause, and optionally by site, device or definition. With `checked` it is the full table with bulk selection. -->
<script lang="ts">
  import { MediaQuery, SvelteMap, SvelteSet } from 'svelte/reactivity';
  import { needsAttention } from '../../api/alerts';
  import type { Alert } from '../../api/types';
  import { fromHome } from '../../format/home';
  import { ageKey } from '../../format/order';
  import { severityRank, toneOf } from '../../format/tones';
  import { plural } from '../../format/words';
  import { alerts } from '../../state/alerts.svelte';
  import { openDialog } from '../../state/overlays.svelte';
  import { useSites } from '../../state/overview.svelte';
  import { route } from '../../state/route.svelte';
  import { Held } from '../../ui/held.svelte';
  import Icon from '../../ui/Icon.svelte';
  import { Sort, type Column } from '../../ui/sort.svelte';
  import SortHeaders from '../../ui/SortHeaders.svelte';
  import Status from '../../ui/Status.svelte';
  import Time from '../../ui/Time.svelte';
  import VirtualList from '../../ui/VirtualList.svelte';
  import ActionDialog from './ActionDialog.svelte';
  import { acknowledge, mayAct } from './actions';
  import GroupRow from './GroupRow.svelte';
  import { groupsOf, isGroup, sharesOf, type Group, type Grouping } from './groups';
  import Handling from './Handling.svelte';
  import { subjectOf } from './names';

  let { items, checked, grouping }: { items: Alert[]; checked?: SvelteSet<string>; grouping?: Grouping } = $props();

  const sites = useSites();
  const narrow = new MediaQuery('max-width: 1000px');
  const expanded = new SvelteSet<string>();
  /** The groups that the user has opened or closed. The others show what fits. */
  const chosen = new SvelteMap<string, boolean>();
  let pointed = $state(false);
  let height = $state(0);

  const table = $derived(checked !== undefined && !narrow.current);
  const listed = $derived(new Set(items.map((alert) => alert.id)));
  const isNested = (alert: Alert) => listed.has(alert.cause ?? '');
  const withConsequences = (alert: Alert): Alert[] => [
    alert,
    ...(expanded.has(alert.id) ? (alerts.consequences.get(alert.id) ?? []).flatMap(withConsequences) : []),
  ];
  const sort = new Sort(() => (pointed = false));
  const columns: Column<Alert>[] = [
    { title: 'Severity', by: (r) => severityRank(r.severity) },
    { title: 'Alert', by: (r) => r.message },
    { title: 'Where', by: (r) => `${sites.siteOf(r)} ${subjectOf(r)}` },
    { title: 'Age', by: (r) => ageKey(r.since), class: 'right' },
    { title: 'Handled by', by: (r) => (r.acknowledged && r.acknowledged_by) || r.assigned_to, class: 'handling' },
  ];
  const causes = $derived(items.filter((alert) => !isNested(alert)));
  const rowsOf = (causes: Alert[], limit = Infinity) =>
    sort
      .apply(causes, table ? columns : [])
      .slice(0, limit)
      .flatMap(withConsequences);
  const rowHeight = $derived(table ? 32 : 60);
  const groups = $derived(grouping ? groupsOf(items, grouping, sites) : []);
  const groupsById = $derived(new Map(groups.map((group) => [group.id, group])));
  const shares = $derived(sharesOf(groups, Math.floor(height / rowHeight) - Number(table)));
  const shareOf = ({ id, causes }: Group) =>
    Math.min(causes.length, chosen.has(id) ? (chosen.get(id) ? Infinity : 0) : (shares.get(id) ?? 0));
  const held = new Held<Alert | Group>(
    () => (grouping ? groups.flatMap((group) => [group, ...rowsOf(group.causes, shareOf(group))]) : rowsOf(causes)),
    (row) => row.id,
    () => pointed && !route.params.wall,
  );

  /** Nobody scrolls a wall display, so it says how many rows do not fit above the line that says so. */
  const beyondWall = $derived.by(() => {
    const room = height - Number(table) * rowHeight;
    const overflows = route.params.wall && height > 0 && held.rows.length * rowHeight > room;
    return overflows ? held.rows.length - Math.floor((room - 28) / rowHeight) : 0;
  });

  // A new filter applies at once, even while the pointer rests on the list.
  const filter = $derived(['q', 'severity', 'site', 'show', 'group'].map((name) => route.params[name]).join(' '));
  $effect(() => {
    void filter;
    pointed = false;
  });

  const flip = (set: SvelteSet<string>, id: string) => void (set.delete(id) || set.add(id));
  const open = (row: Alert | Group) => (isGroup(row) ? toggle(row) : route.go(route.panel({ alert: row.id })));

  function unfold(alert: Alert) {
    pointed = false;
    flip(expanded, alert.id);
  }

  function toggle(group: Group, to = shareOf(group) < group.causes.length) {
    pointed = false;
    chosen.set(group.id, to);
  }

  const isChecked = (group: Group) => group.alerts.length > 0 && group.alerts.every(({ id }) => checked?.has(id));

  function check(group: Group) {
    const on = !isChecked(group);
    for (const { id } of group.alerts) checked?.[on ? 'add' : 'delete'](id);
  }

  function onkey(key: string, row: Alert | Group): boolean {
    // An action reaches a whole group only after it was selected.
    const own = isGroup(row) ? [] : [row];
    const targets = (checked?.size ? (alerts.value ?? []).filter((a) => checked.has(a.id)) : own).filter(mayAct);
    const [selects, unfolds] = [checked && (key === 'x' || key === ' '), key === 'ArrowRight' || key === 'ArrowLeft'];
    const action = ({ s: 'shelve', i: 'assign', c: 'comment' } as const)[key];
    if (selects && isGroup(row)) check(row);
    else if (selects && checked) flip(checked, row.id);
    else if (unfolds && isGroup(row)) toggle(row, key === 'ArrowRight');
    else if (unfolds && !isGroup(row)) unfold(row);
    else if (key === 'a') void acknowledge(targets).then(() => checked?.clear());
    else if (action && targets.length) openDialog(ActionDialog, { alerts: targets, action });
    else return false;
    return true;
  }

  function checkAll(on: boolean) {
    checked?.clear();
    if (on) for (const alert of items) checked?.add(alert.id);
  }
</script>

<div class={['alerts', { table }]} bind:clientHeight={height}>
  {#if table && checked}
    <div role="table" aria-label="Columns">
      <div class="grid-row head" role="row">
        <span role="columnheader" class="row">
          <input
            type="checkbox"
            aria-label="Select all"
            checked={checked.size > 0 && checked.size >= items.length}
            onchange={(e) => checkAll(e.currentTarget.checked)}
          />
        </span><SortHeaders {columns} {sort} grid />
      </div>
    </div>
  {/if}
  <VirtualList
    items={held.rows}
    key={(alert) => alert.id}
    label="Alerts"
    height={rowHeight}
    bind:pointed
    {onkey}
    onopen={open}
    onmove={(row) => route.params.alert && !isGroup(row) && route.replace(route.panel({ alert: row.id }))}
    selected={(alert) => alert.id === route.params.alert || Boolean(checked?.has(alert.id))}
  >
    {#snippet row(shown)}
      {#if isGroup(shown)}
        {const group = $derived(groupsById.get(shown.id) ?? { ...shown, alerts: [], causes: [] })}
        <GroupRow
          {group}
          {table}
          shown={shareOf(group)}
          checked={isChecked(group)}
          ontoggle={() => toggle(group)}
          oncheck={() => check(group)}
        />
      {:else}
        {const alert = $derived(alerts.byId.get(shown.id) ?? shown)}
        {const closed = $derived(!alerts.byId.has(alert.id))}
        {const urgent = $derived(!closed && needsAttention(alert))}
        {const related = $derived(alerts.consequences.get(alert.id)?.length)}
        <div
          class={[
            'grid-row alert',
            {
              urgent,
              over: closed || !alert.active,
              stale: alert.unknown,
              blinks: urgent && alert.active && alert.severity === 'critical' && route.params.wall,
            },
          ]}
          data-tone={toneOf(alert.severity)}
        >
          {#if table && checked}
            <span role="gridcell" class="row">
              <input
                type="checkbox"
                tabindex="-1"
                aria-label="Select"
                checked={checked.has(alert.id)}
                onchange={() => flip(checked, alert.id)}
              />
            </span>
          {/if}
          <span role="gridcell" class="severity">
            <Status word={alert.severity} tone={closed || !alert.active ? 'off' : toneOf(alert.severity)} />
          </span>
          <span role="gridcell" class={['message row', { nested: isNested(alert) }]}>
            <span class="clip text" title={alert.message}>{alert.message}</span>
            {#if closed || !alert.active}<span class="badge plain">{closed ? 'Closed' : 'Cleared'}</span>{/if}
            {#if alert.unknown}<span class="badge" data-tone="unknown" title={alert.unknown_reason}>Unknown</span>{/if}
            {#if alert.flapping}<span class="badge plain wide-only">Flapping</span>{/if}
            {#if alert.affected && table}<span class="badge plain wide-only">
                {plural(alert.affected, 'device')} affected
              </span>{/if}
            {#if related}
              <button
                class="badge plain"
                tabindex="-1"
                aria-expanded={expanded.has(alert.id)}
                onclick={() => unfold(alert)}
              >
                {related} related<Icon name={expanded.has(alert.id) ? 'up' : 'down'} size={12} />
              </button>
            {/if}
          </span>
          <span
            role="gridcell"
            class="where clip muted"
            title="{sites.siteOf(alert)} · {subjectOf(alert)} ({fromHome(alert.path)})"
          >
            {#if grouping !== 'site' || isNested(alert)}<bdi class="soft">{sites.siteOf(alert)}</bdi> ·{/if}
            <bdi>{subjectOf(alert)}</bdi>
            {#if alert.affected && !table}· {plural(alert.affected, 'device')} affected{/if}
          </span>
          <span role="gridcell" class="age right muted"><Time at={alert.since} bare /></span>
          <span role="gridcell" class="handling row">
            {#if urgent && mayAct(alert) && !route.params.wall}
              <button class="button compact" tabindex="-1" onclick={() => acknowledge([alert])}>Acknowledge</button>
            {/if}
            <Handling {alert} />
          </span>
        </div>
      {/if}
    {/snippet}
  </VirtualList>
  {#if beyondWall > 0}<p class="beyond small soft" role="status">{plural(beyondWall, 'more row')} below</p>{/if}
  {#if held.added}
    <button class="button primary compact new" onclick={() => (pointed = false)}>
      {plural(held.added, grouping ? 'new row' : 'new alert')} at the end: sort now
    </button>
  {/if}
</div>

<style>
  .alerts {
    --columns: 76px minmax(0, 1fr) auto;
    position: relative;
    container-type: inline-size;
    display: flex;
    flex: 1;
    flex-direction: column;
    min-height: 0;
  }
  .alerts.table {
    --columns: 14px 80px minmax(0, 3fr) minmax(0, 2fr) 56px 188px;
  }
  .alert.urgent {
    box-shadow: inset 3px 0 var(--tone-mark);
  }
  .urgent .text {
    font-weight: 600;
  }
  .over .text {
    color: var(--text-3);
    font-weight: 400;
  }
  .nested {
    padding-left: 16px;
  }
  .plain {
    box-shadow: inset 0 0 0 1px var(--line);
    background: var(--sunken);
    color: var(--text-2);
  }
  .table :global(.grid-row > .handling) {
    padding-left: 12px;
  }
  .beyond {
    flex: none;
    height: 28px;
    padding: 0 16px;
    border-top: 1px solid var(--line);
    font-weight: 600;
    line-height: 27px;
  }
  .new {
    position: absolute;
    top: 4px;
    left: 50%;
    translate: -50%;
    box-shadow: var(--shadow);
  }

  .alerts:not(.table) {
    .alert {
      grid-template: 20px 22px / var(--columns);
      grid-template-areas: 'severity message handling' 'age where handling';
      align-content: center;
    }
    .severity {
      grid-area: severity;
    }
    .message {
      grid-area: message;
    }
    .where {
      grid-area: where;
      font-size: 12px;
    }
    .age {
      grid-area: age;
      padding-left: 18px;
      font-size: 12px;
      text-align: left;
    }
    .handling {
      grid-area: handling;
      max-width: 200px;
    }
  }
  @container (max-width: 500px) {
    .alerts:not(.table) {
      .alert {
        grid-template: 22px 26px / auto minmax(0, 1fr) auto auto;
        grid-template-areas: 'message message message age' 'severity where handling handling';
        column-gap: 8px;
      }
      .severity {
        font-size: 12px;
      }
      .age {
        padding: 0;
        text-align: right;
      }
      .handling {
        font-size: 12px;
      }
      .handling .button {
        height: 26px;
      }
    }
  }
  .alerts :global(.blinks .severity) {
    animation: blink 1s steps(1) infinite;
  }
  @keyframes blink {
    60% {
      opacity: 0.2;
    }
  }
</style>
