<!-- The tabs that only a device has, and the table that a folder of a device is. Loaded on demand. -->
<script lang="ts">
  import type { Child, Context } from '../api/types';
  import { title } from '../format/paths';
  import BacnetPage from './bacnet/Page.svelte';
  import type { Faults } from './faults.svelte';
  import { isBacnet } from './layout';
  import Overview from './Overview.svelte';
  import PortTable from './PortTable.svelte';
  import RowTable from './RowTable.svelte';
  import Tables from './Tables.svelte';

  interface Props {
    tab: string;
    context: Context;
    /** The folders below a device, except for that of its ports. */
    folders: Child[];
    ports?: string;
    faults: Faults;
    link: (path: string) => string;
  }
  let { tab, context, folders, ports, faults, link }: Props = $props();

  const path = $derived(context.path);
</script>

{#if isBacnet(context)}
  <BacnetPage {context} {faults} />
{:else if tab === 'overview'}
  <Overview device={context} {folders} {ports} {faults} {link} />
{:else if tab === 'tables'}
  <Tables device={context} {folders} {faults} {link} />
{:else if ports}
  <PortTable folder={ports} {faults} {link} />
{:else}
  <RowTable folder={path} label={title(context)} {faults} {link} />
{/if}
