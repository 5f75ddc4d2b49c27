<!-- The tunnels that begin at this node, pass it or end here. -->
<script lang="ts">
  import { route } from '../../../state/route.svelte';
  import { session } from '../../../state/session.svelte';
  import Tabs from '../../../ui/Tabs.svelte';
  import OpenTunnels from './OpenTunnels.svelte';
  import TunnelRecords from './TunnelRecords.svelte';

  const TABS = [
    { id: 'open', label: 'Open' },
    { id: 'records', label: 'Records' },
  ];
  const current = $derived(route.params.tunnels === 'records' ? 'records' : 'open');
</script>

{#if !session.tenant}
  <Tabs label="Tunnels" tabs={TABS} {current} link={(tunnels) => route.to('tunnels', { tunnels })} />
{/if}
{#if session.tenant || current === 'records'}<TunnelRecords />{:else}<OpenTunnels />{/if}
