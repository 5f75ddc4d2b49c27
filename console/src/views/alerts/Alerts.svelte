<script lang="ts">
  import { SvelteSet } from 'svelte/reactivity';
  import { isInMaintenance, isParked, isShelved, needsAttention } from '../../api/alerts';
  import type { Alert } from '../../api/types';
  import { within } from '../../format/paths';
  import { SEVERITIES } from '../../format/tones';
  import { capital } from '../../format/words';
  import SitePicker from '../../forms/SitePicker.svelte';
  import { toggleSound } from '../../state/alarm.svelte';
  import { alerts } from '../../state/alerts.svelte';
  import { toggleNotifications } from '../../state/announce';
  import { openDialog } from '../../state/overlays.svelte';
  import { useSites } from '../../state/overview.svelte';
  import { preferences } from '../../state/preferences.svelte';
  import { route } from '../../state/route.svelte';
  import { session } from '../../state/session.svelte';
  import Empty from '../../ui/Empty.svelte';
  import Icon from '../../ui/Icon.svelte';
  import SearchField from '../../ui/SearchField.svelte';
  import Loaded from '../../ui/Loaded.svelte';
  import { onDemand } from '../../ui/onDemand';
  import { defineAlert } from '../admin/sections';
  import { mayOpen } from '../incidents/actions';
  import AlertButtons from '../incidents/AlertButtons.svelte';
  import ActionDialog from './ActionDialog.svelte';
  import { acknowledge, mayAct, person } from './actions';
  import AlertList from './AlertList.svelte';
  import GroupPicker from './GroupPicker.svelte';
  import { groupingOf } from './groups';
  import { matcher } from './names';
  import Statistics from './Statistics.svelte';
  import LeftOut from './LeftOut.svelte';

  const Past = onDemand(() => import('./Past.svelte'));
  const PAST = { closed: 'Closed', summary: 'Shift summary' };

  const SCOPES = [
    { id: '', label: 'Open', test: (a: Alert) => !isParked(a) },
    { id: 'unacknowledged', label: 'Unacknowledged', test: needsAttention },
    { id: 'mine', label: 'Mine', test: (a: Alert) => person(a.assigned_to || a.acknowledged_by) === session.who?.name },
    { id: 'shelved', label: 'Shelved', test: isShelved },
    { id: 'maintenance', label: 'In maintenance', test: isInMaintenance },
  ];

  const sites = useSites();
  const checked = new SvelteSet<string>();
  const past = $derived(route.view === 'alert-history');
  const { q = '', severity = '', site = '/' } = $derived(route.params);
  const show = $derived(route.params.show ?? (past ? 'closed' : ''));
  const set = (name: string, value: string) => route.replace(route.with({ [name]: value }));

  const filtered = $derived(
    (alerts.value ?? [])
      .filter((a) => within(a.path, site) || within(a.behind ?? a.path, site))
      .filter(matcher(q, severity, sites)),
  );
  const items = $derived(past ? [] : filtered.filter(SCOPES.find((s) => s.id === show)?.test ?? (() => true)));
  const selection = $derived(items.filter((alert) => checked.has(alert.id) && mayAct(alert)));

  // An alert that leaves the list leaves the selection, so that no action reaches what is not shown.
  $effect(() => {
    const listed = new Set(items.map((alert) => alert.id));
    for (const id of checked) if (!listed.has(id)) checked.delete(id);
  });
</script>

<div class="view">
  <div class="bar">
    <h1 class="unseen">{past ? 'Alert history' : 'Alerts'}</h1>
    <div class="segments" role="group" aria-label="Which alerts">
      {#each past ? [] : SCOPES as scope (scope.id)}
        <button aria-pressed={scope.id === show} onclick={() => set('show', scope.id)}>
          {scope.label}<span class="number muted">{filtered.filter(scope.test).length}</span>
        </button>
      {/each}
      {#each past ? Object.entries(PAST) : [] as [id, label] (id)}
        <button aria-pressed={id === show} onclick={() => set('show', id)}>{label}</button>
      {/each}
    </div>
    <span class="grow wide-only"></span>
    <span class="wide-only">
      <SitePicker
        bind:site={() => site, (path) => set('site', path === '/' ? '' : path)}
        label="Site"
        root="All sites"
        inline
      />
    </span>
    <button
      class="button icon wide-only"
      aria-label="Statistics"
      title="Statistics"
      onclick={() => openDialog(Statistics, { path: site })}
    >
      <Icon name="statistics" />
    </button>
    <button
      class="button icon wide-only"
      aria-pressed={preferences.sound}
      aria-label="Sound"
      title="Play a sound until alerts are acknowledged"
      onclick={toggleSound}
    >
      <Icon name={preferences.sound ? 'sound' : 'mute'} />
    </button>
    <button
      class="button icon wide-only"
      aria-pressed={preferences.notifications}
      aria-label="Desktop notifications"
      title="Show desktop notifications for new alerts"
      onclick={toggleNotifications}
    >
      <Icon name="alerts" />
    </button>
  </div>
  {#if show !== 'summary'}<div class="bar">
      <SearchField
        main
        label="Filter alerts"
        placeholder="Filter"
        value={q}
        oninput={(e) => set('q', e.currentTarget.value)}
      />
      <select
        class="input fit"
        aria-label="Severity"
        value={severity}
        onchange={(e) => set('severity', e.currentTarget.value)}
      >
        <option value="">Any severity</option>
        {#each SEVERITIES.slice(0, 3) as one, i (one)}<option value={one}>
            {capital(one)}{i ? ' and above' : ''}
          </option>{/each}
      </select>
      {#if !past}<GroupPicker />{/if}
    </div>{/if}
  {#if past}<Past />{:else}
    <Loaded from={alerts}>
      {#snippet children(all)}
        {#if all.length}<LeftOut />{/if}
        {#if items.length}
          <AlertList {items} {checked} grouping={groupingOf(route.params.group)} />
        {:else if all.length}
          <Empty icon="search" title="No alerts match">
            <a class="button" href={route.to('alerts')}>Clear filters</a>
          </Empty>
        {:else}
          <LeftOut>
            <Empty
              icon="check"
              title="No open alerts"
              text="Links, devices, disks and certificates are watched out of the box. Define an alert to set a limit on any value."
            >
              {#if session.can('/alerts', 'configure')}<button class="button" onclick={() => defineAlert()}>
                  Define an alert
                </button>{/if}
            </Empty>
          </LeftOut>
        {/if}
      {/snippet}
    </Loaded>
    <footer class={['row wide-only', { selecting: selection.length }]}>
      {#if selection.length}
        <strong>{selection.length} selected</strong>
        <button class="button primary" onclick={() => acknowledge(selection).then(() => checked.clear())}>
          Acknowledge selected
        </button>
        {#each ['shelve', 'assign', 'comment'] as const as action (action)}
          <button class="button" onclick={() => openDialog(ActionDialog, { alerts: selection, action })}>
            {capital(action)}…
          </button>
        {/each}
        {#if mayOpen()}<AlertButtons alerts={selection} />{/if}
        <button class="button quiet" onclick={() => checked.clear()}>Clear selection</button>
      {:else}
        {#each [['J K', 'Move'], ['Enter', 'Open'], ['X', 'Select'], ['A', 'Acknowledge'], ['S', 'Shelve'], ['I', 'Assign'], ['C', 'Comment']] as [key, what] (key)}
          <span class="small muted key"><kbd>{key}</kbd> {what}</span>
        {/each}
      {/if}
    </footer>
  {/if}
</div>

<style>
  .segments {
    flex-wrap: wrap;
  }
  footer {
    flex: none;
    flex-wrap: wrap;
    min-height: 48px;
    padding: 8px 16px;
    border-top: 1px solid var(--line);
  }
  .selecting {
    background: var(--accent-soft);
  }
  strong,
  .key {
    margin-right: 8px;
  }
</style>
