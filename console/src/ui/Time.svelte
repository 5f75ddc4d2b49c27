<!-- A relative time, with the exact local time on hover. `bare` gives "4 min" for "4 min ago". -->
<script lang="ts">
  import { age, exact, relative } from '../format/time';
  import { clock } from '../state/clock.svelte';

  let { at, bare = false }: { at: string | number | undefined; bare?: boolean } = $props();
  const time = $derived(at ? new Date(at).getTime() : NaN);
</script>

{#if Number.isNaN(time)}<span class="muted">–</span>{:else}<time
    datetime={new Date(time).toISOString()}
    title={exact(time)}
  >
    {bare ? age(clock.now - time) : relative(time, clock.now)}
  </time>{/if}
