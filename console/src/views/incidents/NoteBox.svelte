<!-- The browser stores the draft until the node has confirmed it. Its nonce makes a retry harmless. -->
<script lang="ts">
  import { Action } from '../../api/resource.svelte';
  import { session } from '../../state/session.svelte';
  import Failure from '../../ui/Failure.svelte';
  import { perform } from './actions';

  let { id }: { id: string } = $props();

  const EMPTY = { text: '', nonce: '' };
  const key = $derived(`banyan.note ${session.who?.name} ${id}`);
  const request = new Action();

  function stored(name = key): typeof EMPTY {
    try {
      return { ...EMPTY, ...JSON.parse(localStorage.getItem(name) ?? '{}') };
    } catch {
      return EMPTY;
    }
  }

  let draft = $state.raw(stored());
  let unstored = $state(false);

  function edit(text: string) {
    draft = { text, nonce: crypto.randomUUID() };
    try {
      if (text) localStorage.setItem(key, JSON.stringify(draft));
      else localStorage.removeItem(key);
      unstored = false;
    } catch {
      unstored = true;
    }
  }

  async function send(sent: typeof EMPTY, name: string) {
    await perform(id, { action: 'note', ...sent });

    // What was typed meanwhile, here or in another tab, stays.
    if (stored(name).nonce === sent.nonce) localStorage.removeItem(name);
    if (draft === sent) draft = EMPTY;
  }

  function submit(event: Event) {
    event.preventDefault();
    if (draft.text.trim()) void request.run(() => send(draft, key));
  }
</script>

<form class="stack tight" onsubmit={submit}>
  <div class="row">
    <textarea
      id="incident-note"
      class="input"
      aria-label="Note"
      placeholder="What did you see or do?"
      bind:value={() => draft.text, edit}
      onkeydown={(event) => event.key === 'Enter' && (event.ctrlKey || event.metaKey) && submit(event)}></textarea>
    <button class="button" title="Ctrl-Enter" disabled={request.busy || !draft.text.trim()}>Add note</button>
  </div>
  {#if unstored}<p class="hint">This browser cannot store the draft. Add the note before you leave.</p>{/if}
  <Failure problem={request.problem} />
</form>

<style>
  form {
    padding: 12px 16px;
    border-bottom: 1px solid var(--line);
  }
  .row {
    align-items: flex-end;
  }
  .input,
  .button {
    min-height: 40px;
    padding-block: 9px;
  }
</style>
