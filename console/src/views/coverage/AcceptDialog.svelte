<!-- Accepts a hole, with a reason. -->
<script lang="ts">
  import { untrack } from 'svelte';
  import { create } from '../../api/tree';
  import type { CoverageHole } from '../../api/types';
  import { join } from '../../format/paths';
  import { plural } from '../../format/words';
  import { toast } from '../../state/overlays.svelte';
  import Dialog from '../../ui/Dialog.svelte';

  /** `at` is the root of the node that stores the acceptance. */
  let { hole, at, close }: { hole: CoverageHole; at: string; close: () => void } = $props();

  const MAX_PATHS = 1000;
  const devices = $derived(hole.devices ?? [hole.path]);
  let scope = $state(untrack(() => (devices.length > MAX_PATHS ? 'below' : 'listed')));
  let reason = $state('');

  async function accept() {
    const chosen = { listed: devices, below: [hole.path] }[scope] ?? [scope];
    const paths = chosen.map((path) => join(path.slice(at.length))).join(',');
    const name = `${hole.aspect}-${Date.now().toString(36)}`;
    await create(join(at, 'coverage', name), 'accepted-hole', '', {
      values: { paths, aspect: hole.aspect, reason },
      texts: {},
    });
    toast('Hole accepted');
    close();
  }
</script>

<Dialog help="kind/accepted-hole" title="Accept this hole" submit="Accept" onsubmit={accept} {close}>
  <p class="soft wrap">At {hole.node}, {hole.detail}. An accepted hole stays in the list, but no longer counts.</p>
  {#if devices.length > 1}
    <label class="field">
      <span>For</span>
      <select class="input" bind:value={scope}>
        <option value="below">All in {hole.path}, also future devices</option>
        {#if devices.length <= MAX_PATHS}
          <option value="listed">These {plural(devices.length, 'device')}</option>
          {#each devices as path (path)}<option value={path}>Only {path}</option>{/each}
        {/if}
      </select>
    </label>
  {/if}
  <label class="field"><span>Reason</span><input class="input" required bind:value={reason} /></label>
</Dialog>
