<!-- The first few unresolved incidents, beginning with those that nobody has taken. -->
<script lang="ts">
  import { awaitsResponse } from '../../api/incidents';
  import { useIncidents } from '../../state/incidents.svelte';
  import { route } from '../../state/route.svelte';
  import Loaded from '../../ui/Loaded.svelte';
  import IncidentList from '../incidents/IncidentList.svelte';

  const SHOWN = 3;

  const incidents = useIncidents();
  const items = $derived([...incidents.unacknowledged, ...incidents.all.filter((one) => !awaitsResponse(one))]);
  const total = $derived(incidents.value?.total ?? 0);
</script>

<section class="card" aria-labelledby="unresolved-incidents">
  <header>
    <h2 id="unresolved-incidents">Incidents</h2>
    <span class="muted grow clip">
      {#if total}{total} unresolved{total > SHOWN ? ` (${SHOWN} shown)` : ''}, {incidents.unacknowledged.length} unacknowledged{/if}
    </span>
    <a class="link small" href={route.to('incidents')}>All incidents</a>
  </header>
  <Loaded from={incidents}><IncidentList items={items.slice(0, SHOWN)} /></Loaded>
</section>

<style>
  section {
    flex: none;
    grid-column: 1 / -1;
  }
</style>
