<!-- Sets and removes tags on several devices. Their other tags stay. -->
<script lang="ts">
  import type { Child } from '../../api/types';
  import { parseTags } from '../../format/tags';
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

  let added = $state('');
  let removed = $state('');

  /** An empty value removes a tag. */
  function changes(): Record<string, string> {
    const tags = new Map(removed.match(/[^\s,]+/g)?.map((key) => [key, '']));
    for (const [key, value] of added.split('\n').flatMap(parseTags)) tags.set(key, value);
    return Object.fromEntries(tags);
  }

  async function save() {
    await editAll(devices, { change: { tags: changes() } }, siteOf);
    toast(`Changed the tags of ${plural(devices.length, 'device')}`);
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
    <textarea class="input mono" rows="3" placeholder="e.g. critical" bind:value={added}></textarea>
    <span class="hint">One a line: a word, or KEY=VALUE. Other tags stay as they are.</span>
  </label>
  <label class="field">
    <span>Remove</span>
    <input class="input mono" placeholder="e.g. owner, floor" bind:value={removed} />
    <span class="hint">Keys. A tag that is inherited from a folder or a site can only be removed there.</span>
  </label>
</Dialog>
