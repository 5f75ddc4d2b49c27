<!-- Removes several devices, after naming them. -->
<script lang="ts">
  import type { Child } from '../../api/types';
  import { RESTORABLE, toastRemoved } from '../../changes/removal';
  import { lineage, parent, title } from '../../format/paths';
  import { plural } from '../../format/words';
  import Dialog from '../../ui/Dialog.svelte';
  import { batchFor, editAll } from './bulk';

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
  /** All attempts are one batch. */
  const batch = $derived(batchFor(devices));

  async function removeAll() {
    const paths = new Set(devices.map(({ path }) => path));
    const topmost = devices.filter(({ path }) => !lineage(parent(path)).some((above) => paths.has(above)));
    await editAll(topmost, { remove: { below: true } }, siteOf, removed, batch);
    toastRemoved(counted, [...removed]);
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
  <p class="soft">These devices and everything below them will be removed. {RESTORABLE}</p>
  {#each Map.groupBy(devices, siteOf) as [site, owned] (site)}
    <p class="wrap">
      <strong>{site}:</strong>
      {owned.slice(0, NAMED).map(title).join(', ')}{owned.length > NAMED ? ` and ${owned.length - NAMED} more` : ''}
    </p>
  {/each}
</Dialog>
