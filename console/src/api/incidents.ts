import { download } from '../format/download';
import { api, at, Problem, send, type Query } from './http';
import { changing } from './resource.svelte';
import type { Incident, IncidentAction, IncidentDetail, NewIncident } from './types';

export const listIncidents = (query: Query, signal: AbortSignal) => api('GET', '/incidents', { query, signal });

/** An incident with its whole timeline. Pages overlap by one entry, since a late one moves those after it. */
export async function getIncident(id: string, query: Query, signal: AbortSignal): Promise<IncidentDetail> {
  const read = (skip_entries?: number) =>
    api('GET', '/incidents/{id}', { at: id, query: { ...query, skip_entries }, signal });

  let detail = await read();
  while (detail.more_entries) {
    const page = await read(detail.timeline.length - 1);
    if (page.timeline.length < 2 || page.timeline[0]?.id !== detail.timeline.at(-1)?.id)
      throw new Problem({ kind: 'conflict', detail: 'The timeline changed while it was being read' });
    detail = { ...page, timeline: [...detail.timeline.slice(0, -1), ...page.timeline] };
  }
  return detail;
}

export const openIncident = (body: NewIncident) => changing(api('POST', '/incidents', { body }));

export const actOnIncident = (id: string, body: IncidentAction) =>
  changing(api('POST', '/incidents/{id}/actions', { at: id, body }));

export async function saveReview(id: string, timezone: string): Promise<void> {
  const answer = await send('GET', `api/v1/${at('incidents', id)}/review`, { query: { timezone } });
  download(`incident-${id}.pdf`, await answer.blob());
}

/** Returns a function that gives equal requests the same nonce, so that a form can safely be sent again. */
export function repeatable() {
  const nonces = new Map<string, string>();
  return <const T extends object>(body: T) => {
    const key = JSON.stringify(body);
    const nonce = nonces.get(key) ?? crypto.randomUUID();
    nonces.set(key, nonce);
    return { ...body, nonce };
  };
}

/** The state that an incident will have once the entries written at this node have reached its owner. */
export const expectedState = (incident: Incident) => incident.pending_state || incident.state;

export const awaitsResponse = (incident: Incident) =>
  expectedState(incident) === 'open' || (Boolean(incident.escalated_here) && expectedState(incident) !== 'resolved');
