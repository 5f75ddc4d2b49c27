<!-- The signed-in user's own addresses and quiet hours. -->
<script lang="ts">
  import { send } from '../../api/http';
  import { Action, changing, Resource } from '../../api/resource.svelte';
  import { toast } from '../../state/overlays.svelte';
  import { session } from '../../state/session.svelte';
  import Dialog from '../../ui/Dialog.svelte';
  import Loaded from '../../ui/Loaded.svelte';
  import type { Contact } from './reach';
  import ZoneInput from './ZoneInput.svelte';

  const ADDRESSES = [
    ['email', 'Mail', 'name@example.org'],
    ['phone', 'Phone (SMS)', '+15555550100'],
    ['ntfy', 'ntfy topic', 'pager-7f3k9q'],
    ['telegram', 'Telegram chat ID', '123456789'],
    ['xmpp', 'XMPP', 'name@example.org'],
  ] as const;

  let { close }: { close: () => void } = $props();

  const action = new Action();
  const contact = new Resource<Contact>(async (signal) => (await send('GET', 'v1/contact', { signal })).json());
  const edits = $state<Record<string, string>>({});
  const valueOf = (name: string) => edits[name] ?? contact.value?.settings[name] ?? '';

  async function save() {
    const body = Object.fromEntries(Object.entries(edits).map(([name, text]) => [name, text.trim()]));
    await changing(send('POST', 'v1/contact', { body }));
    toast('Saved');
    close();
  }
</script>

{#snippet field(name: string, caption: string, example: string)}
  <label class="field">
    <span>{caption}</span>
    <input
      class="input"
      autocapitalize="off"
      spellcheck="false"
      placeholder="e.g. {example}"
      aria-invalid={action.problem?.field === name}
      bind:value={() => valueOf(name), (text) => (edits[name] = text)}
    />
  </label>
{/snippet}

<Dialog
  help="form/contact"
  title="Your addresses and quiet hours"
  onsubmit={save}
  disabled={!Object.keys(edits).length}
  {action}
  {close}
>
  <Loaded from={contact}>
    {#snippet children({ served })}
      <p class="soft">{session.nodeName} notifies you at each of these. Only you and administrators can read them.</p>
      <div class="columns">
        {#each ADDRESSES as [name, caption, example] (name)}
          <div class="field">
            {@render field(name, caption, example)}
            {#if !served.includes(name)}<p class="hint">No channel sends to this yet.</p>{/if}
          </div>
        {/each}
      </div>
      <div class="columns">
        {@render field('quiet_hours', 'Quiet hours', '22:00-07:00; sat,sun')}
        <ZoneInput bind:value={() => valueOf('timezone'), (text) => (edits.timezone = text)} />
      </div>
      <p class="hint">Notifications wait until quiet hours end, except while you are on call.</p>
    {/snippet}
  </Loaded>
</Dialog>
