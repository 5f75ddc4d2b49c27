<!-- What an incident is, who has it, and how far it has come. -->
<script lang="ts">
  import type { Incident } from '../../api/types';
  import { duration, exact, SECOND } from '../../format/time';
  import { toneOf } from '../../format/tones';
  import { plural } from '../../format/words';
  import { useSites } from '../../state/overview.svelte';
  import { route } from '../../state/route.svelte';
  import Icon from '../../ui/Icon.svelte';
  import Status from '../../ui/Status.svelte';
  import Time from '../../ui/Time.svelte';
  import { person } from '../alerts/actions';
  import State from './State.svelte';

  let { incident }: { incident: Incident } = $props();

  const sites = useSites();
  const site = $derived(sites.titleOf(incident.node));
  const ticket = $derived(incident.ticket_detail);
  const milestones = $derived({
    Acknowledged: incident.acknowledged_at,
    Mitigated: incident.mitigated_at,
    Resolved: incident.resolved_at,
  });
  const timeTo = (at: string) =>
    duration(Math.round((Date.parse(at) - Date.parse(incident.opened_at ?? at)) / SECOND) * SECOND);
</script>

<header class="stack tight">
  <div class="row wrapping" aria-live="polite">
    <Status
      word={incident.severity}
      tone={incident.state === 'resolved' ? 'normal' : toneOf(incident.severity)}
      badge
    />
    <State {incident} />
    {#if incident.reopened}<span class="badge">Reopened {plural(incident.reopened, 'time')}</span>{/if}
    <code class="muted wide-only">{incident.id}</code>
  </div>
  <h1 class="wrap">{incident.title}</h1>
  <dl>
    <div>
      <dt>Owner</dt>
      <dd>{person(incident.owner) || 'Nobody'}</dd>
    </div>
    <div>
      <dt>Site</dt>
      <dd>{site}</dd>
    </div>
    <div>
      <dt>Opened</dt>
      <dd><Time at={incident.opened_at} /></dd>
    </div>
    {#each Object.entries(milestones) as [name, at] (name)}
      {#if at}<div>
          <dt>{name}</dt>
          <dd title={exact(at)}>after {timeTo(at)}</dd>
        </div>{/if}
    {/each}
    {#if ticket?.desk}
      <div class="ticket">
        <dt>Ticket at {ticket.desk}</dt>
        <dd>
          {#if ticket.number && /^https?:\/\//i.test(ticket.url ?? '')}
            <a class="link" href={ticket.url} target="_blank" rel="noopener noreferrer">{ticket.number}</a>
          {:else}{ticket.number || 'Not created yet'}{/if}
          <span class="soft">{[ticket.status, ticket.assignee].filter(Boolean).join(', ')}</span>
        </dd>
      </div>
    {/if}
  </dl>
</header>
{#if ticket?.problem}
  <div class="notice" data-tone="warning">
    <Icon name="desk" />
    <p>The ticket is not up to date: {ticket.problem}</p>
  </div>
{/if}
{#if incident.part_of}
  <div class="notice" data-tone="normal">
    <Icon name="merge" />
    <p>
      It was merged into <a class="link" href={route.to('incident', { id: incident.part_of })}>another incident</a>.
    </p>
  </div>
{/if}

<style>
  header {
    padding-right: var(--beside-actions, 0);
  }
  h1 {
    font-size: 22px;
    line-height: 28px;
  }
  dl {
    display: flex;
    flex-wrap: wrap;
    gap: 8px 32px;
    margin-top: 4px;
    overflow-wrap: anywhere;
  }
  dt {
    color: var(--text-3);
    font-size: 12px;
  }
  dd {
    font-weight: 500;
  }
  @media (max-width: 760px) {
    dl {
      display: grid;
      grid-template-columns: repeat(3, minmax(0, 1fr));
      gap: 8px;
    }
    .ticket {
      grid-column: span 2;
    }
  }
</style>
