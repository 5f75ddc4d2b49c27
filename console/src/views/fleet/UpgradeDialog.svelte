<!-- Uploads a release, and starts its roll-out. -->
<script lang="ts">
  import { onDestroy } from 'svelte';
  import { Action } from '../../api/resource.svelte';
  import { call } from '../../api/tree';
  import Dialog from '../../ui/Dialog.svelte';
  import { upload } from './release';

  let { close }: { close: () => void } = $props();

  const action = new Action();
  let files = $state<FileList>();
  let sites = $state('');
  let tags = $state('');
  let first = $state(3);
  let progress = $state('');

  const closed = new AbortController();
  onDestroy(() => closed.abort());

  async function start() {
    const signed = await upload([...(files ?? [])], (text) => (progress = text), closed.signal).finally(
      () => (progress = ''),
    );
    await call('/system:upgrade_fleet', { texts: { ...signed, sites, site_tags: tags, first: String(first) } });
    close();
  }
</script>

<Dialog
  help="form/fleet-upgrade"
  title="Upgrade the sites"
  submit="Start the roll-out"
  onsubmit={start}
  {action}
  {close}
>
  <p class="soft">
    A few sites go first, and the rest follow while those stay healthy. A site goes back by itself if the new version
    does not start or link.
  </p>
  <label class="field"><span>Release folder</span><input type="file" webkitdirectory required bind:files /></label>
  <label class="field">
    <span>Sites</span><input class="input" placeholder="All, or a pattern like /sites/*" bind:value={sites} />
  </label>
  <label class="field">
    <span>Tags</span><input class="input" placeholder="Any, or like ring=canary" bind:value={tags} />
  </label>
  <label class="field">
    <span>How many go first, of each platform</span>
    <input class="input" type="number" min="1" max="1000" required bind:value={first} />
  </label>
  {#if progress}<p class="hint" role="status">{progress}</p>{/if}
</Dialog>
