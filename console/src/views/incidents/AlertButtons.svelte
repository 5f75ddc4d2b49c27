<script lang="ts">
  import { asProblem } from '../../api/http';
  import { repeatable } from '../../api/incidents';
  import type { Alert, Incident } from '../../api/types';
  import { plural } from '../../format/words';
  import { useIncidents } from '../../state/incidents.svelte';
  import { openDialog } from '../../state/overlays.svelte';
  import { route } from '../../state/route.svelte';
  import Icon from '../../ui/Icon.svelte';
  import { perform } from './actions';
  import OpenDialog from './OpenDialog.svelte';
  import PickDialog from './PickDialog.svelte';

  let { alerts }: { alerts: Alert[] } = $props();

  const incidents = useIncidents();

  function add(chosen: Alert[]) {
    const once = repeatable();
    const run = async (incident: Incident) => {
      const failures: unknown[] = [];
      for (const { id } of chosen.filter(({ id }) => !incident.alerts.includes(id)))
        await perform(incident.id, once({ action: 'add', value: id })).catch((error) => failures.push(error));

      if (failures.length)
        throw new Error(`${failures.length} of ${chosen.length} failed: ${asProblem(failures[0]).message}`);
      route.go(route.to('incident', { id: incident.id }));
    };
    openDialog(PickDialog, { title: `Add ${plural(chosen.length, 'alert')} to an incident`, submit: 'Add', run });
  }
</script>

<button class="button" onclick={() => openDialog(OpenDialog, { alerts })}>
  <Icon name="incidents" />Open incident…
</button>
{#if incidents.all.some((incident) => incident.may_act)}
  <button class="button" onclick={() => add(alerts)}>Add to incident…</button>
{/if}
