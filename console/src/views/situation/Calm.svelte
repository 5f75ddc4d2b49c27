<!-- In place of an empty alert list: the first steps on a new node, else what is still not OK. -->
<script lang="ts">
  import { live } from '../../api/live.svelte';
  import { plural } from '../../format/words';
  import { alerts } from '../../state/alerts.svelte';
  import { loadDialog } from '../../state/overlays.svelte';
  import { useSites } from '../../state/overview.svelte';
  import { route } from '../../state/route.svelte';
  import { session } from '../../state/session.svelte';
  import Empty from '../../ui/Empty.svelte';
  import { addDevice } from '../admin/sections';

  const sites = useSites();
  const fresh = $derived(sites.all.length === 1 && !sites.all[0]?.devices && session.can('/devices', 'configure'));
  const parked = $derived(Boolean(alerts.value?.length));
  const troubled = $derived(sites.value?.problems.length ?? 0);
</script>

{#if sites.problem || alerts.problem || live.lostSince}
  <Empty icon="offline" title="No open alerts are known" text="The current state could not be loaded." />
{:else if !sites.value}
  <Empty icon="info" title="No open alerts are known" />
{:else if fresh}
  <Empty
    icon="device"
    title="Nothing is monitored yet"
    text="Add a device that this node can reach, or connect a probe at another site."
  >
    <button class="button primary" onclick={() => addDevice()}>Add a device</button>
    {#if session.can('/links', 'administer')}<button
        class="button"
        onclick={() => loadDialog(import('../network/ProbeWizard.svelte'), {})}
      >
        Add a probe
      </button>{/if}
  </Empty>
{:else if sites.unreachable.length}
  <Empty
    icon="offline"
    title="No open alerts are known"
    text="{plural(sites.unreachable.length, 'node')} cannot be reached and may have some."
  />
{:else if troubled}
  <Empty
    icon="info"
    title={parked ? 'No alerts need attention' : 'No open alerts'}
    text="Some devices, links or services are not working, though."
  >
    <a class="button" href={route.to('tree', { abnormal: '1' })}>Show them</a>
  </Empty>
{:else if parked}
  <Empty icon="info" title="No alerts need attention" text="All open alerts are shelved or in maintenance." />
{:else}
  <Empty icon="check" title="No open alerts" text="Every node is reachable and every device responds." />
{/if}
