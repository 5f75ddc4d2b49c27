<!-- An incident's state, with what makes it uncertain. -->
<script lang="ts">
  import type { Incident } from '../../api/types';
  import { capital } from '../../format/words';

  let { incident }: { incident: Incident } = $props();
</script>

<span class="badge" data-tone={incident.unknown ? 'unknown' : 'normal'}>
  {capital(incident.state)}{incident.unknown ? ', last known' : ''}
</span>
{#if incident.pending_state}<span class="badge" data-tone="unknown">
    {capital(incident.pending_state)}, pending
  </span>{/if}
{#if incident.undelivered}<span class="badge" data-tone="error">{incident.undelivered} not delivered</span>{/if}
{#if incident.escalated}
  <span class="badge" data-tone={incident.escalated_here ? 'warning' : 'normal'}>
    {incident.escalated_here ? 'Escalated to here' : 'Escalated'}
  </span>
{/if}
