<!-- The tunnels that begin at this node, pass it or end here. -->
<script lang="ts">
  import { route } from '../../../state/route.svelte';
  import Tabs from '../../../ui/Tabs.svelte';
  import OpenTunnels from './OpenTunnels.svelte';
  import TunnelRecords from './TunnelRecords.svelte';

  const TABS = [
    { id: 'open', label: 'Open' },
    { id: 'records', label: 'Records' },
  ];
  const current = $derived(route.params.tunnels === 'records' ? 'records' : 'open');
</script>

<Tabs label="Tunnels" tabs={TABS} {current} link={(tunnels) => route.to('tunnels', { tunnels })} />
{#if current === 'records'}<TunnelRecords />{:else}<OpenTunnels />{/if}
