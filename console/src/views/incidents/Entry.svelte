<script lang="ts">
  import type { Incident, IncidentEntry } from '../../api/types';
  import { duration, exact, SECOND, timeOfDay } from '../../format/time';
  import { capital } from '../../format/words';
  import { useSites } from '../../state/overview.svelte';
  import { route } from '../../state/route.svelte';
  import Icon from '../../ui/Icon.svelte';
  import type { IconName } from '../../ui/icons';
  import { person } from '../alerts/actions';
  import Breakable from './Breakable.svelte';

  let { entry, included }: { entry: IncidentEntry; included: Incident[] } = $props();

  const LATE = 5 * SECOND;
  const ICONS: Record<string, IconName> = {
    opened: 'incidents',
    note: 'comment',
    state: 'check',
    owner: 'user',
    alert: 'alerts',
    'alert-change': 'alerts',
    merged: 'merge',
    unmerged: 'merge',
    escalated: 'escalate',
    procedure: 'procedure',
    done: 'procedure',
    undone: 'procedure',
    command: 'play',
    outcome: 'play',
    ticket: 'desk',
    'ticket-released': 'desk',
    notified: 'channel',
  };

  const sites = useSites();
  /** A desk reports on its ticket in the name of its author. */
  const who = $derived(entry.kind === 'ticket' ? '' : entry.source || person(entry.by));
  const origin = $derived(included.find(({ id }) => id === entry.incident));
  const merged = $derived(included.find(({ id }) => entry.kind === 'merged' && id === entry.value));
  const summary = $derived(merged ? `merged “${merged.title}” into it` : (entry.summary ?? ''));
  const delay = $derived(Date.parse(entry.arrived ?? '') - Date.parse(entry.written));
  const failed = $derived(entry.failed || entry.undelivered);
</script>

<li data-tone={failed ? 'error' : entry.pending ? 'unknown' : 'normal'}>
  <span class="mark"><Icon name={failed ? 'warning' : (ICONS[entry.kind] ?? 'edit')} size={13} /></span>
  <div class="grow">
    <div class="row head">
      <p class="grow">
        {#if who}<strong><bdi>{who}</bdi></strong>{/if}
        <span class={['soft', { void: entry.overruled || entry.undelivered }]}>
          <Breakable text={who ? summary : capital(summary)} />
        </span>
        {#if entry.source}<span class="badge">Service desk</span>{/if}
      </p>
      <time
        class="muted small"
        datetime={entry.written}
        title="Written {exact(entry.written)}{entry.arrived ? `, arrived ${exact(entry.arrived)}` : ''}"
      >
        {timeOfDay(entry.written)}
      </time>
    </div>
    {#if entry.text}<p class={['wrap', { note: entry.kind === 'note' }]} dir="auto">{entry.text}</p>{/if}
    {#if entry.undelivered}<p class="small toned">Not delivered: {entry.undelivered}</p>
    {:else if entry.pending}<p class="small toned">Pending: stored here, and not yet delivered</p>
    {:else if entry.arrived && delay >= LATE}<p class="hint">
        Arrived {duration(delay)} later, at {timeOfDay(entry.arrived)}
      </p>{/if}
    {#if entry.overruled}<p class="hint">Overruled: {entry.overruled}</p>{/if}
    {#if origin}
      <p class="hint">
        In <a class="link" href={route.to('incident', { id: origin.id })}>{origin.title}</a> at {sites.titleOf(
          origin.node,
        )}
      </p>
    {/if}
  </div>
</li>

<style>
  li {
    position: relative;
    display: flex;
    gap: 12px;
    padding-bottom: 14px;
    overflow-wrap: anywhere;
  }
  li:not(:last-child)::before {
    position: absolute;
    inset: 24px auto 0 11.5px;
    width: 1px;
    background: var(--line);
    content: '';
  }
  .mark {
    display: grid;
    flex: none;
    place-items: center;
    width: 24px;
    height: 24px;
    border-radius: 50%;
    background: var(--tone-soft);
    color: var(--tone);
  }
  .head {
    align-items: baseline;
    padding-top: 2px;
  }
  .void {
    text-decoration: line-through;
  }
  .note {
    margin-block: 4px;
    padding: 8px 12px;
    border: 1px solid var(--line);
    border-radius: var(--radius);
    background: var(--sunken);
  }
</style>
