<script lang="ts">
  import { Resource } from '../../api/resource.svelte';
  import { openDialog } from '../../state/overlays.svelte';
  import { session } from '../../state/session.svelte';
  import Empty from '../../ui/Empty.svelte';
  import Icon from '../../ui/Icon.svelte';
  import Loaded from '../../ui/Loaded.svelte';
  import PageCard from './PageCard.svelte';
  import PageDialog from './PageDialog.svelte';
  import { loadPages, newPath } from './pages';

  const pages = new Resource(loadPages, 30_000);
  const mayAdd = $derived(session.can(newPath('new'), 'administer'));
  const hasItsOne = $derived(Boolean(session.tenant) && pages.value?.length !== 0);
</script>

<div class="view">
  <div class="bar">
    <h1 class="grow">Status pages</h1>
    {#if mayAdd && !hasItsOne}
      <button class="button primary" onclick={() => openDialog(PageDialog, {})}>
        <Icon name="add" />New status page
      </button>
    {/if}
  </div>
  <Loaded from={pages}>
    {#snippet children(all)}
      {#if all.length === 0}
        <Empty
          icon="health"
          title="No status pages"
          text="A status page shows the public whether the services that you choose are up. Nothing is public until an administrator publishes it."
        />
      {:else}
        <div class="scroll">
          <div class="stack pad">
            {#each all as page (page.path)}<PageCard {page} />{/each}
          </div>
        </div>
      {/if}
    {/snippet}
  </Loaded>
</div>

<style>
  .stack {
    max-width: 960px;
  }
</style>
