<!-- The worst status at and below a context. `quiet` shows nothing while all is well. -->
<script lang="ts">
  import type { Child } from '../api/types';
  import { isAbnormal, toneOf } from '../format/tones';
  import Status from '../ui/Status.svelte';
  import Time from '../ui/Time.svelte';

  let { of: child, quiet = false }: { of: Child; quiet?: boolean } = $props();

  const tone = $derived(toneOf(child.status ?? 'unknown'));
  const ownFault = $derived(child.state && isAbnormal(toneOf(child.state)) && child.status !== 'critical');
</script>

{#if child.stale}
  <span class="row toned" data-tone="unknown"><Status word="stale" /><Time at={child.stale} bare /></span>
{:else if child.state && ownFault}
  <Status word={child.state} {tone} />
{:else if child.status === 'down' && child.down && !child.state}
  <Status word="down" text="{child.down} down" />
{:else if isAbnormal(tone)}
  <Status word={child.status ?? 'unknown'} />
{:else if !quiet || child.state === 'disabled'}
  <Status word={child.state ?? 'ok'} />
{/if}
