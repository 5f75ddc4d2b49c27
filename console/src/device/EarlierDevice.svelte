<!-- Says that a device does not continue the history at its path, and offers to join the two. -->
<script lang="ts">
  import { change } from '../api/tree';
  import type { Context } from '../api/types';
  import { openDialog, toast } from '../state/overlays.svelte';
  import { session } from '../state/session.svelte';
  import Confirm from '../ui/Confirm.svelte';
  import Icon from '../ui/Icon.svelte';

  let { context }: { context: Context } = $props();

  const isApart = $derived(context.settings.some((s) => s.name === 'earlier_device' && s.value));

  function ask() {
    openDialog(Confirm, {
      title: 'Continue the earlier history?',
      text: 'Charts, reports and events of this device will include those of the earlier one. This cannot be undone.',
      submit: 'Join',
      run: async () => {
        await change(context.path, context.revision, { settings: { earlier_device: null } });
        toast('Joined');
      },
    });
  }
</script>

{#if isApart}
  <div class="notice" data-tone="normal" role="status">
    <Icon name="info" />
    <p class="grow">An earlier device of another kind or address was here. Its history is kept apart.</p>
    {#if session.can(context.path, 'configure')}<button class="button" onclick={ask}>Join…</button>{/if}
  </div>
{/if}

<style>
  .notice {
    flex: none;
    align-items: center;
    margin: 4px 16px;
  }
</style>
