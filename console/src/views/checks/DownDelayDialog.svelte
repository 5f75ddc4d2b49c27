<!-- Gives one device a delay of its own before it counts as down. -->
<script lang="ts">
  import { Resource } from '../../api/resource.svelte';
  import { call } from '../../api/tree';
  import { duration, parseDuration } from '../../format/time';
  import type { CheckNode } from '../../state/checks.svelte';
  import { toast } from '../../state/overlays.svelte';
  import Dialog from '../../ui/Dialog.svelte';
  import Loaded from '../../ui/Loaded.svelte';
  import { checkAt, DEVICE_DOWN } from './checks';

  let { node, path, name, close }: { node: CheckNode; path: string; name: string; close: () => void } = $props();

  const DELAYS = ['1m', '2m', '5m', '10m', '30m', '1h'];
  const present = new Resource(async (signal) => (await checkAt(node, path, DEVICE_DOWN, '', signal))?.delay ?? '');
  let delay = $state('5m');

  async function save() {
    await call(`${node.path}:set`, { texts: { path, check: DEVICE_DOWN, delay } });
    toast(delay === 'default' ? `${name} has no delay of its own` : `${name} gets ${duration(parseDuration(delay))}`);
    close();
  }
</script>

<Dialog help="kind/check-override" title="Give {name} longer" onsubmit={save} {close}>
  <Loaded from={present}>
    {#snippet children(now)}
      <p class="soft">
        How long may it fail before that is an alert? {now ? `Now it has ${duration(parseDuration(now))}.` : ''}
        Other devices keep their delay, and an alert that is open stays open.
      </p>
      <div class="segments" role="group" aria-label="Delay">
        {#each [...DELAYS, ...(now ? ['default'] : [])] as one (one)}
          <button type="button" aria-pressed={delay === one} onclick={() => (delay = one)}>
            {one === 'default' ? 'As usual' : duration(parseDuration(one))}
          </button>
        {/each}
      </div>
    {/snippet}
  </Loaded>
</Dialog>

<style>
  .segments {
    align-self: flex-start;
    flex-wrap: wrap;
  }
</style>
