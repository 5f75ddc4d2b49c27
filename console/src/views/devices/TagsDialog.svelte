<!-- Sets and removes tags on several devices. Their other tags stay. -->
<script lang="ts">
  import { asProblem } from '../../api/http';
  import { apply } from '../../api/tree';
  import type { Child } from '../../api/types';
  import { plural } from '../../format/words';
  import { toast } from '../../state/overlays.svelte';
  import Dialog from '../../ui/Dialog.svelte';

  interface Props {
    devices: Child[];
    siteOf: (device: Child) => string;
    close: () => void;
  }
  let { devices, siteOf, close }: Props = $props();

  /** Devices in one request, which keeps it small. */
  const BATCH = 1000;
  let added = $state('');
  let removed = $state('');

  /** An empty value removes a tag. */
  function changes(): Record<string, string> {
    const tags = new Map(removed.match(/[^\s,]+/g)?.map((key) => [key, '']));
    for (const line of added.split('\n').filter((text) => text.trim())) {
      const [, key, value] = /^\s*([^=\s]+)\s*=\s*(\S.*?)\s*$/.exec(line) ?? [];
      if (!key || !value) throw new Error(`"${line}" is not a tag. Write one KEY=VALUE a line, such as env=prod`);
      tags.set(key, value);
    }
    return Object.fromEntries(tags);
  }

  /** A batch goes to one owner, so a site that fails does not hold back the others. */
  async function save() {
    const tags = changes();
    const failures: string[] = [];
    let done = 0;
    for (const owned of Map.groupBy(devices, (device) => device.via?.join()).values()) {
      try {
        for (let first = 0; first < owned.length; first += BATCH) {
          const edits = owned.slice(first, first + BATCH).map(({ path }) => ({ path, change: { tags } }));
          await apply(edits);
          done += edits.length;
        }
      } catch (error) {
        failures.push(`${owned[0] && siteOf(owned[0])}: ${asProblem(error).message}`);
      }
    }
    if (failures.length)
      throw new Error(`Confirmed for ${done} of ${plural(devices.length, 'device')}. ${failures.join('. ')}`);
    toast(`Changed the tags of ${plural(done, 'device')}`);
    close();
  }
</script>

<Dialog
  help="form/tags"
  title="Tags of {plural(devices.length, 'device')}"
  onsubmit={save}
  disabled={!(added + removed).trim()}
  {close}
>
  <label class="field">
    <span>Set</span>
    <textarea class="input mono" rows="3" placeholder="e.g. env=prod" bind:value={added}></textarea>
    <span class="hint">One KEY=VALUE a line. Other tags stay as they are.</span>
  </label>
  <label class="field">
    <span>Remove</span>
    <input class="input mono" placeholder="e.g. owner, floor" bind:value={removed} />
    <span class="hint">Keys. A tag that is inherited from a folder or a site can only be removed there.</span>
  </label>
</Dialog>
