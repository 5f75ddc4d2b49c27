<!-- Switches on scheduled backups, once the user holds a key that opens them. -->
<script lang="ts">
  import { untrack } from 'svelte';
  import { Action } from '../../api/resource.svelte';
  import { apply, call } from '../../api/tree';
  import { download } from '../../format/download';
  import { session } from '../../state/session.svelte';
  import Copy from '../../ui/Copy.svelte';
  import Dialog from '../../ui/Dialog.svelte';
  import Icon from '../../ui/Icon.svelte';
  import { includeHistory, SAME_DISK, type Plan } from './backups';
  import { generateRecoveryKey, type RecoveryKey } from './recoveryKey';

  let { plan, close }: { plan: Plan; close: () => void } = $props();

  const action = new Action();
  let folder = $state(untrack(() => plan.folder || plan.ownFolder));
  let history = $state(untrack(() => plan.history));
  let events = $state(untrack(() => plan.events));
  let keepsKey = $state(untrack(() => plan.hasKey && Boolean(plan.folder)));
  let key = $state.raw<RecoveryKey>();

  async function downloadKey() {
    key ??= await generateRecoveryKey();
    // The name differs for each key, so that it never replaces one that older backups need.
    const name = `${session.nodeName}-recovery-${key.recipient.slice(-6)}.key`;
    download(name, `# public key: ${key.recipient}\n${key.secret}\n`);
  }

  async function save() {
    const edits = [{ path: '/system', change: { settings: { backup_dir: folder.trim(), backup_events: events } } }];
    await apply(edits, true); // a dry run first, so that a mistyped folder does not replace the current key
    if (key) await call('/system:set_recovery', { texts: { recipient: key.recipient } });
    if (history !== plan.history) await includeHistory(history);
    await apply(edits);
    await call('/system:backup');
    close();
  }
</script>

<Dialog
  help="view/backup"
  title="Set up backups"
  submit="Save and back up"
  onsubmit={save}
  disabled={!key && !keepsKey}
  {action}
  {close}
>
  <p class="soft">{plan.schedule}</p>
  <label class="field">
    <span>Folder on the node's machine</span>
    <input
      class="input mono"
      required
      pattern="\s*/.*"
      title="An absolute path"
      spellcheck="false"
      bind:value={folder}
    />
  </label>
  <p class="hint">{SAME_DISK}</p>
  <label class="row"><input type="checkbox" bind:checked={history} />Include the history of values</label>
  <label class="row"><input type="checkbox" bind:checked={events} />Include events and past alerts</label>
  <p class="hint">Each backup then holds a full copy of them. Devices, users and settings are always included.</p>

  <h3>Recovery key</h3>
  <p class="soft">Only this key opens the backups, and the node does not have it. Keep it away from the node.</p>
  {#if plan.hasKey && !key}
    <label class="row"><input type="checkbox" bind:checked={keepsKey} />I still have this node's recovery key</label>
  {/if}
  <div class="row">
    <button type="button" class="button" disabled={action.busy} onclick={() => action.run(downloadKey)}>
      <Icon name="key" />{key ? 'Download it again' : 'Download a new key'}
    </button>
  </div>
  {#if key}
    <Copy text={key.secret} label="recovery key" />
    {#if plan.hasKey}<p class="hint">Saving replaces the present key. Earlier backups still need that one.</p>{/if}
  {/if}
</Dialog>
