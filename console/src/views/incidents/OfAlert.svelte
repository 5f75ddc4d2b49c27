<!-- The incidents that an alert belongs to, or the ways to give it one. -->
<script lang="ts">
  import { listIncidents } from '../../api/incidents';
  import { Resource } from '../../api/resource.svelte';
  import type { Alert } from '../../api/types';
  import Loaded from '../../ui/Loaded.svelte';
  import { mayAct } from '../alerts/actions';
  import { mayOpen } from './actions';
  import AlertButtons from './AlertButtons.svelte';
  import IncidentList from './IncidentList.svelte';

  /** `current` is the alert while it is open. */
  let { id, current }: { id: string; current: Alert | undefined } = $props();

  const alert = $derived(id);
  const list = new Resource((signal) => listIncidents({ alert, state: 'all' }, signal), 4000);
  const items = $derived(list.value?.incidents ?? []);
  const unhandled = $derived(items.every((incident) => incident.state === 'resolved'));
</script>

{#if items.length}
  <section class="stack tight" aria-label="Incident">
    <h3>{items.length > 1 ? 'Incidents' : 'Incident'}</h3>
    <div class="card"><Loaded from={list}><IncidentList {items} /></Loaded></div>
  </section>
{:else if list.problem}
  <p class="hint">Whether it belongs to an incident is unknown: {list.problem.message}</p>
{/if}
{#if unhandled && mayOpen()}
  {#if current && mayAct(current)}<div class="row wrapping"><AlertButtons alerts={[current]} /></div>{/if}
{/if}

<style>
  .card :global(.title) {
    color: var(--accent);
  }
</style>
