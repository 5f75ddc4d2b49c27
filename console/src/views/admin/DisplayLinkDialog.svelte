<!-- Issues a display's credential, and shows its link once. -->
<script lang="ts">
  import { onMount } from 'svelte';
  import { Action } from '../../api/resource.svelte';
  import { byName, call } from '../../api/tree';
  import Copy from '../../ui/Copy.svelte';
  import Dialog from '../../ui/Dialog.svelte';

  /** `first` skips the confirmation, since no link is replaced. */
  let { path, name, first, close }: { path: string; name: string; first?: boolean; close: () => void } = $props();

  const action = new Action();
  let link = $state('');

  async function issue() {
    const { token } = byName((await call(`${path}:issue`)).results);
    link = `${location.origin}${location.pathname}#display=${String(token)}`;
  }

  onMount(() => void (first && action.run(issue)));
</script>

<Dialog
  help="kind/display"
  title="Link for {name}"
  submit="Create link"
  onsubmit={link ? undefined : issue}
  {action}
  {close}
>
  {#if link}
    <div class="field">
      <span>Open this link on the display</span><Copy label="link" text={link} />
      <p class="hint">
        It is not shown again. It turns the browser that opens it into the display, so try it in a private window.
      </p>
    </div>
  {:else}
    <p class="soft">Any previous link stops working. The display will see no more than you may see.</p>
  {/if}
</Dialog>
