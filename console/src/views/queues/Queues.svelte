<!-- The queues of this node and of those below it, or one of them. -->
<script lang="ts">
  import CreateDialog from '../../forms/CreateDialog.svelte';
  import { openDialog } from '../../state/overlays.svelte';
  import { route } from '../../state/route.svelte';
  import { session } from '../../state/session.svelte';
  import Icon from '../../ui/Icon.svelte';
  import List from './List.svelte';
  import Queue from './Queue.svelte';

  const add = () =>
    openDialog(CreateDialog, {
      noun: 'queue',
      site: '/',
      folder: '/queues',
      anywhere: true,
      accepts: (kind) => kind.name === 'queue',
    });
</script>

<div class="view">
  {#if route.params.queue}
    {#key route.params.queue}<Queue path={route.params.queue} />{/key}
  {:else}
    <div class="bar">
      <h1 class="grow">Queues</h1>
      {#if session.canAnywhere('configure') && !session.tenant}
        <button class="button primary" onclick={add}><Icon name="add" />Add queue</button>
      {/if}
    </div>
    <List />
  {/if}
</div>
