import { untrack } from 'svelte';
import { getIncident } from '../../api/incidents';
import { Resource } from '../../api/resource.svelte';
import type { IncidentDetail, IncidentEntry } from '../../api/types';

/** Puts notifications among the entries by their time. The entries keep the node's order. */
function interleaved(entries: IncidentEntry[], notified: IncidentEntry[]): IncidentEntry[] {
  const rest = [...notified];
  const merged = entries.flatMap((entry) => {
    const later = rest.findIndex((one) => Date.parse(one.written) >= Date.parse(entry.written));
    return [...rest.splice(0, later < 0 ? rest.length : later), entry];
  });
  return [...merged, ...rest];
}

/** One incident. Who was notified needs a search of all tiers, so that is read apart and less often. */
export class Detail extends Resource<IncidentDetail> {
  #full: Resource<IncidentDetail>;
  #updated = $derived(this.value?.incident.updated);

  timeline = $derived.by(() => {
    const notified = this.#full.value?.timeline.filter((entry) => entry.kind === 'notified');
    return interleaved(this.value?.timeline ?? [], notified ?? []);
  });

  /** What the timeline may lack. */
  warnings = $derived.by(() => {
    const { value, problem } = this.#full;
    const own = this.value?.warnings ?? [];
    const others = problem ? [`Who was notified may be missing: ${problem.message}`] : (value?.warnings ?? []);
    return [...own, ...others.filter((warning) => !own.includes(warning))];
  });

  constructor(id: () => string) {
    super((signal) => getIncident(id(), { skip_notified: true }, signal), 2000);
    this.#full = new Resource((signal) => getIncident(id(), {}, signal), 15_000);
    $effect(() => {
      if (this.#updated) untrack(() => this.#full.value && this.#full.refresh());
    });
  }
}
