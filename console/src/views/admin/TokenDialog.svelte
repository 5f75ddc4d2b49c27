<script lang="ts">
  import { Resource } from '../../api/resource.svelte';
  import { children, describe } from '../../api/tree';
  import { base } from '../../format/paths';
  import CallDialog from '../../forms/CallDialog.svelte';
  import { openDialog } from '../../state/overlays.svelte';
  import { session } from '../../state/session.svelte';
  import Dialog from '../../ui/Dialog.svelte';

  let { close }: { close: () => void } = $props();

  const users = new Resource((signal) => children('/users', {}, signal));
  let path = $state(`/users/${session.who?.name}`);

  async function next() {
    const context = await describe(path);
    const fn = context.functions.find((f) => f.name === 'create_token');
    if (fn) openDialog(CallDialog, { context, fn });
    close();
  }
</script>

<Dialog help="kind/token" title="Add token" submit="Next" onsubmit={next} {close}>
  <label class="field">
    <span>Acts as user</span>
    <select class="input" bind:value={path}>
      {#each users.value?.children.filter((user) => user.kind === 'user') ?? [] as user (user.path)}<option
          value={user.path}
        >
          {base(user.path)}
        </option>{/each}
    </select>
  </label>
</Dialog>
