<!-- The overview of a BACnet device or of one of its objects. -->
<script lang="ts">
  import type { Context } from '../../api/types';
  import type { Faults } from '../faults.svelte';
  import { BACNET_OBJECT } from '../layout';
  import Problems from '../Problems.svelte';
  import Controller from './Controller.svelte';
  import ObjectDetail from './ObjectDetail.svelte';
  import ObjectTable from './ObjectTable.svelte';

  let { context, faults }: { context: Context; faults: Faults } = $props();

  const isObject = $derived(context.kind === BACNET_OBJECT);
</script>

<!-- svelte-ignore a11y_no_noninteractive_tabindex (a scrolling region must be reachable by keyboard) -->
<div class="scroll" role="region" aria-label={isObject ? 'Object' : 'Overview'} tabindex="0">
  <div class="stack pad">
    <Problems {faults} />
    {#if isObject}<ObjectDetail {context} />{:else}<Controller device={context} />{/if}
  </div>
  {#if !isObject}<ObjectTable device={context} />{/if}
</div>

<style>
  .scroll {
    position: relative;
    container-type: inline-size;
  }
  .stack {
    gap: 12px;
  }
</style>
