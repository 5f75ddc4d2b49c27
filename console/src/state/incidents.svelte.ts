import { createContext } from 'svelte';
import { awaitsResponse, listIncidents } from '../api/incidents';
import { Resource } from '../api/resource.svelte';
import type { IncidentPage } from '../api/types';

/** The unresolved incidents of all tiers, the most severe first. The frame and the views share them. */
export class Unresolved extends Resource<IncidentPage> {
  all = $derived(this.value?.incidents ?? []);
  unacknowledged = $derived(this.all.filter(awaitsResponse));

  constructor() {
    super((signal) => listIncidents({ limit: 1000 }, signal), 4000);
  }
}

export const [useIncidents, provideIncidents] = createContext<Unresolved>();
