<script lang="ts">
  import { listIncidents } from '../../api/incidents';
  import { Resource } from '../../api/resource.svelte';
  import type { Incident } from '../../api/types';
  import { SEVERITIES, severityRank } from '../../format/tones';
  import { capital, plural } from '../../format/words';
  import SitePicker from '../../forms/SitePicker.svelte';
  import { openDialog } from '../../state/overlays.svelte';
  import { useSites } from '../../state/overview.svelte';
  import { route } from '../../state/route.svelte';
  import { session } from '../../state/session.svelte';
  import Empty from '../../ui/Empty.svelte';
  import Icon from '../../ui/Icon.svelte';
  import SearchField from '../../ui/SearchField.svelte';
  import Loaded from '../../ui/Loaded.svelte';
  import { person } from '../alerts/actions';
  import { mayOpen } from './actions';
  import IncidentList from './IncidentList.svelte';
  import OpenDialog from './OpenDialog.svelte';

  const SCOPES = { '': 'Unresolved', open: 'Open', mine: 'Mine', resolved: 'Resolved', all: 'All' };

  const sites = useSites();
  const { q = '', severity = '', site = '', show = '' } = $derived(route.params);
  const set = (name: string, value: string) => route.replace(route.with({ [name]: value }));

  let pages = $state(1);
  const list = new Resource(async (signal) => {
    const query = { state: show === 'mine' ? '' : show, path: site, limit: 500 };
    const found = await listIncidents(query, signal);
    for (let page = 1; page < pages && found.next; page++) {
      const { incidents, next } = await listIncidents({ ...query, after: found.next }, signal);
      found.incidents.push(...incidents.filter(({ id }) => !found.incidents.some((known) => known.id === id)));
      found.next = next;
    }
    return found;
  }, 4000);

  function loadMore() {
    pages++;
    list.refresh();
  }

  function matches(incident: Incident): boolean {
    if (show === 'mine' && person(incident.owner) !== session.who?.name) return false;
    if (severity && severityRank(incident.severity) > severityRank(severity)) return false;

    const { id, title, owner, ticket, node } = incident;
    const text = [id, title, owner, ticket, node, sites.titleOf(node)].join(' ').toLowerCase();
    return q
      .toLowerCase()
      .split(/\s+/)
      .every((word) => text.includes(word));
  }
</script>

<div class="view">
  <div class="bar">
    <h1>Incidents</h1>
    <div class="segments" role="group" aria-label="Which incidents">
      {#each Object.entries(SCOPES) as [id, label] (id)}
        <button aria-pressed={id === show} onclick={() => set('show', id)}>{label}</button>
      {/each}
    </div>
    <span class="grow"></span>
    <span class={{ 'wide-only': !site }}>
      <SitePicker
        bind:site={() => site || '/', (path) => set('site', path === '/' ? '' : path)}
        label="Site"
        root="All sites"
        inline
      />
    </span>
    {#if mayOpen()}
      <button class="button primary" onclick={() => openDialog(OpenDialog, { alerts: [] })}>
        <Icon name="add" />Open incident…
      </button>
    {/if}
  </div>
  <div class="bar">
    <SearchField
      main
      label="Filter incidents"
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
  </div>
  <Loaded from={list}>
    {#snippet children({ incidents, total, next, unreachable = [] })}
      {const items = $derived(incidents.filter(matches))}
      {#if unreachable.length}
        {const names = $derived(unreachable.map((node) => sites.titleOf(node)).join(', '))}
        <div class="notice" data-tone="unknown" role="status" title={names}>
          <Icon name="offline" />
          <p>
            {unreachable.length > 5 ? plural(unreachable.length, 'node') : names} cannot be reached, and may have newer incidents.
          </p>
        </div>
      {/if}
      {#if items.length}
        <div class="scroll">
          {#key q}<IncidentList {items} />{/key}
        </div>
      {:else if incidents.length || show || site}
        <Empty icon="search" title="No incidents match">
          <a class="button" href={route.to('incidents')}>Clear filters</a>
        </Empty>
      {:else}
        <Empty
          icon="incidents"
          title="No unresolved incidents{unreachable.length || list.problem ? ' are known' : ''}"
          text="An incident gathers alerts under one owner, with one timeline. Open one from an alert, or let a policy do it."
        >
          {#if session.can(`${session.tenant?.home ?? ''}/incident-policies`, 'configure')}
            <a class="button" href={route.to('incident-policies')}>Incident policies</a>
          {/if}
        </Empty>
      {/if}
      {#if next}
        <p class="partly-sorted">
          The list and its filter cover the first {incidents.length} of {plural(total, 'incident')}.
          <button class="link" onclick={loadMore}>Load more</button>
        </p>
      {/if}
    {/snippet}
  </Loaded>
</div>

<style>
  h1 {
    margin-right: 8px;
  }
  .notice {
    padding-inline: 16px;
    border-width: 0 0 1px;
    border-radius: 0;
  }
  .scroll > :global(ul) {
    border-bottom: 1px solid var(--line);
  }
  @media (max-width: 760px) {
    .segments {
      order: 1;
      justify-content: space-between;
      width: 100%;
    }
  }
</style>
