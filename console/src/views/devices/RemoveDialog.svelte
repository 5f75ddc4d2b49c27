<!-- Removes several devices, after naming them. -->
<script lang="ts">
  import type { Child } from '../../api/types';
  import { lineage, parent, title } from '../../format/paths';
  import { plural } from '../../format/words';
  import { toast } from '../../state/overlays.svelte';
  import Dialog from '../../ui/Dialog.svelte';
  import { editAll } from './bulk';

  interface Props {
    devices: Child[];
    siteOf: (device: Child) => string;
    close: () => void;
  }
  let { devices, siteOf, close }: Props = $props();

  /** Devices that are named for each site. */
  const NAMED = 20;
  const counted = $derived(plural(devices.length, 'device'));
  /** A second attempt leaves out what the first has removed. */
  const removed = new Set<string>();

  async function removeAll() {
    const paths = new Set(devices.map(({ path }) => path));
    const topmost = devices.filter(({ path }) => !lineage(parent(path)).some((above) => paths.has(above)));
    await editAll(topmost, { remove: { below: true } }, siteOf, removed);
    toast(`Removed ${counted}`);
    close();
  }
</script>

<Dialog
  help="form/remove-devices"
  title="Remove {counted}?"
  submit="Remove {counted}"
  danger
  onsubmit={removeAll}
  {close}
>
  <p class="soft">These devices and everything below them will be removed. This cannot be undone.</p>
  {#each Map.groupBy(devices, siteOf) as [site, owned] (site)}
    <p class="wrap">
      <strong>{site}:</strong>
      {owned.slice(0, NAMED).map(title).join(', ')}{owned.length > NAMED ? ` and ${owned.length - NAMED} more` : ''}
    </p>
  {/each}
</Dialog>
