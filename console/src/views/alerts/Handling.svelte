<!-- Who is handling an alert, or why nobody needs to. -->
<script lang="ts">
  import { isQuiet } from '../../api/alerts';
  import type { Alert } from '../../api/types';
  import { capital } from '../../format/words';
  import { useSites } from '../../state/overview.svelte';
  import Icon from '../../ui/Icon.svelte';
  import Time from '../../ui/Time.svelte';
  import { person } from './actions';

  let { alert }: { alert: Alert } = $props();
  const sites = useSites();
  const pending = $derived(alert.pending?.at(-1));
</script>

<span class="row handling">
  {#if pending}
    <span class="badge" data-tone="unknown" title="Waiting until {sites.titleOf(alert.node)} is reachable">
      <Icon name="shelve" size={12} />{capital(pending.action)} pending
    </span>
  {:else if alert.shelved_until}
    <Icon name="shelve" size={13} /><span class="clip">Returns <Time at={alert.shelved_until} /></span>
  {:else if isQuiet(alert) && !alert.acknowledged}
    <Icon name="silent" size={13} /><span class="clip" title="Checks at {sites.titleOf(alert.node)} notify nobody">
      Not notified
    </span>
  {:else if alert.suppressed === 'maintenance' && !isQuiet(alert)}
    <Icon name="maintenance" size={13} />In maintenance
  {:else if alert.acknowledged}
    <Icon name="check" size={13} /><span class="clip" title="Acknowledged by {alert.acknowledged_by}">
      <span class="unseen">Acknowledged by</span>
      {person(alert.acknowledged_by)}
    </span>
  {/if}
  {#if alert.assigned_to && !(alert.acknowledged && person(alert.acknowledged_by) === person(alert.assigned_to))}
    <Icon name="user" size={13} /><span class="clip" title="Assigned to {alert.assigned_to}">
      <span class="unseen">Assigned to</span>
      {person(alert.assigned_to)}
    </span>
  {/if}
</span>

<style>
  .handling {
    gap: 5px;
    color: var(--text-3);
    white-space: nowrap;
  }
  .handling:not(:has(*)) {
    display: none;
  }
</style>
