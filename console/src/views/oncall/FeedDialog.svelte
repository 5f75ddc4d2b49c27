<!-- Issues or revokes the user's link to a rota's calendar feed. -->
<script lang="ts">
  import { send } from '../../api/http';
  import { Action } from '../../api/resource.svelte';
  import { toast } from '../../state/overlays.svelte';
  import { session } from '../../state/session.svelte';
  import Copy from '../../ui/Copy.svelte';
  import Dialog from '../../ui/Dialog.svelte';

  let { path, name, close }: { path: string; name: string; close: () => void } = $props();

  const action = new Action();
  let link = $state('');
  let mine = $state(false);

  async function issue() {
    const issued: { link: string } = await (await send('POST', 'v1/rota-feed', { query: { path } })).json();
    link = new URL(`.${issued.link}`, location.href).href;
  }

  async function revoke() {
    await send('DELETE', 'v1/rota-feed', { query: { path } });
    toast('Link revoked');
    close();
  }
</script>

<Dialog
  help="form/rota-feed"
  title="Subscribe to {name}"
  submit="Create link"
  onsubmit={link ? undefined : issue}
  {action}
  {close}
>
  {#if link}
    <div class="field">
      <span>Add this link to your calendar program</span>
      <Copy label="link" text={mine ? `${link}&only=${encodeURIComponent(session.who?.name ?? '')}` : link} />
      <p class="hint">It is not shown again.</p>
    </div>
    <label class="row"><input type="checkbox" bind:checked={mine} />Only your shifts</label>
  {:else}
    <p class="soft">
      The link shows this rota's shifts to anyone who has it, and grants nothing else. Your previous link to this rota
      stops working.
    </p>
  {/if}
  {#snippet footer()}<button type="button" class="button quiet" onclick={() => action.run(revoke)}>
      Revoke
    </button>{/snippet}
</Dialog>
