<!-- How much of a quota is used. -->
<script lang="ts">
  import type { Reading } from '../../../api/types';
  import { quantity } from '../../../format/values';

  let { used, quota }: { used?: Reading; quota?: Reading } = $props();

  const known = $derived(used !== undefined && used.value !== null && used.value !== undefined);
  const share = $derived(known ? Math.min(1, Number(used?.value) / Math.max(1, Number(quota?.value))) : 0);
</script>

{#if quota}
  <span class={['row', { stale: known && used?.quality !== 'good' }]}>
    <span class="track" data-tone={share >= 0.9 ? 'warning' : 'normal'}>
      <span style:width="{share * 100}%"></span>
    </span>
    <span class="number">
      {known ? quantity(Number(used?.value), quota.unit) : '?'}
      <span class="muted">of {quantity(Number(quota.value), quota.unit)}</span>
    </span>
  </span>
{/if}

<style>
  .track {
    display: flex;
    flex: none;
    width: 40px;
    height: 4px;
    overflow: hidden;
    border-radius: 2px;
    background: var(--line);
  }
  .track span {
    background: var(--tone);
  }
</style>
