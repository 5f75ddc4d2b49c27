<!-- The worst status at and below a context. `quiet` shows nothing while all is well. -->
<script lang="ts">
  import type { Child } from '../api/types';
  import { exact } from '../format/time';
  import { isAbnormal, toneOf } from '../format/tones';
  import Icon from '../ui/Icon.svelte';
  import Status from '../ui/Status.svelte';
  import Time from '../ui/Time.svelte';

  let { of: child, quiet = false }: { of: Child; quiet?: boolean } = $props();

  const tone = $derived(toneOf(child.status ?? 'unknown'));
  const ownFault = $derived(child.state && isAbnormal(toneOf(child.state)) && child.status !== 'critical');
  const well = $derived(!child.stale && !ownFault && !isAbnormal(tone) && child.state !== 'disabled');
</script>

{#snippet status()}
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
{/snippet}

{#if child.maintenance}
  <span class="row planned" title="In maintenance until {exact(child.maintenance.until)}">
    <span class="row soft" role="img" aria-label="In maintenance"><Icon name="maintenance" size={13} /></span>
    {#if well && !quiet}<span class="soft" aria-hidden="true">Maintenance</span>{:else}{@render status()}{/if}
  </span>
{:else}{@render status()}{/if}

<style>
  .planned {
    gap: 5px;
  }
  .planned > * {
    flex: none;
  }
</style>
