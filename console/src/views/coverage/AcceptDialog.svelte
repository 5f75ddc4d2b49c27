<!-- Accepts a hole, with a reason. -->
<script lang="ts">
  import { untrack } from 'svelte';
  import { create } from '../../api/tree';
  import { join } from '../../format/paths';
  import { plural } from '../../format/words';
  import { toast } from '../../state/overlays.svelte';
  import Dialog from '../../ui/Dialog.svelte';
  import { oneForEachSite, type Group } from './coverage';

  /** `at` is the root of the node that stores the acceptance. */
  let { group, at, close }: { group: Group; at: string; close: () => void } = $props();

  const MAX_PATHS = 1000;
  const [hole] = $derived(group);
  const sites = $derived(oneForEachSite(group).length);
  const where = $derived(sites > 1 ? plural(sites, 'site') : hole.node);
  const devices = $derived(group.flatMap((one) => one.devices ?? [one.path]));
  let scope = $state(untrack(() => (devices.length > MAX_PATHS ? 'below' : 'listed')));
  let reason = $state('');

  async function accept() {
    const chosen = { listed: devices, below: group.map((one) => one.path) }[scope] ?? [scope];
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
  <p class="soft wrap">At {where}, {hole.detail}. An accepted hole stays in the list, but no longer counts.</p>
  {#if devices.length > 1 && hole.devices}
    <label class="field">
      <span>For</span>
      <select class="input" bind:value={scope}>
        <option value="below">
          All in {group.length > 1 ? `their folders at ${where}` : hole.path}, also future devices
        </option>
        {#if devices.length <= MAX_PATHS}
          <option value="listed">These {plural(devices.length, 'device')}</option>
          {#each devices as path (path)}<option value={path}>Only {path}</option>{/each}
        {/if}
      </select>
    </label>
  {/if}
  <label class="field"><span>Reason</span><input class="input" required bind:value={reason} /></label>
</Dialog>
