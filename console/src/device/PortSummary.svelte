<script lang="ts">
  import Failure from '../ui/Failure.svelte';
  import Loaded from '../ui/Loaded.svelte';
  import type { Faults } from './faults.svelte';
  import { Ports, STRIP } from './ports.svelte';
  import PortStrip from './PortStrip.svelte';

  let { folder, faults, link }: { folder: string; faults: Faults; link: (path: string) => string } = $props();

  const path = $derived(folder);
  // svelte-ignore state_referenced_locally (a page has one Faults)
  const ports = new Ports(() => path, faults, STRIP);
</script>

<Loaded from={ports}>
  {#snippet children({ partial })}
    <div class="pad">
      {#if ports.readings.problem}<Failure problem={ports.readings.problem} />{/if}
      <PortStrip ports={ports.all} {link} />
      {#if partial}<p class="muted small">These are the first {ports.all.length} ports. The Tree lists all.</p>{/if}
    </div>
  {/snippet}
</Loaded>
