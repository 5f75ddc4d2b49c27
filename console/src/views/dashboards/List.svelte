<!-- Every dashboard that the user may see, in any folder and at any tier. -->
<script lang="ts">
  import { Resource } from '../../api/resource.svelte';
  import { find } from '../../api/tree';
  import { openDialog } from '../../state/overlays.svelte';
  import { session } from '../../state/session.svelte';
  import Empty from '../../ui/Empty.svelte';
  import Icon from '../../ui/Icon.svelte';
  import SearchField from '../../ui/SearchField.svelte';
  import Loaded from '../../ui/Loaded.svelte';
  import DetailsDialog from './DetailsDialog.svelte';
  import Preview from './Preview.svelte';

  let text = $state('');
  const found = new Resource((signal) => find({ kind: 'dashboard', text: text.trim(), limit: 60 }, signal), 10_000);
  const add = () => openDialog(DetailsDialog, {});
</script>

<div class="view">
  <header class="bar">
    <h1 class="grow">Dashboards</h1>
    <SearchField main label="Find a dashboard" placeholder="Find a dashboard" bind:value={text} grow={false} />
    {#if session.canAnywhere('configure')}<button class="button primary" onclick={add}>
        <Icon name="add" />New dashboard
      </button>{/if}
  </header>
  <Loaded from={found}>
    {#snippet children({ children: all, next })}
      {#if all.length}
        <div class="scroll all">
          {#each all as child (child.path)}<Preview of={child} />{/each}
          {#if next}<p class="muted">These are the first {all.length}. Type to find the others.</p>{/if}
        </div>
      {:else if text}
        <Empty icon="search" title="No dashboard matches" />
      {:else}
        <Empty
          icon="dashboards"
          title="No dashboards yet"
          text="A dashboard shows the values, charts and alerts of one area on one screen. {session.canAnywhere(
            'configure',
          )
            ? 'Choose “New dashboard” to begin.'
            : 'An administrator can make one for you.'}"
        />
      {/if}
    {/snippet}
  </Loaded>
</div>

<style>
  .all {
    display: grid;
    grid-auto-rows: max-content;
    grid-template-columns: repeat(auto-fill, minmax(280px, 1fr));
    gap: 12px;
    padding: 16px;
  }
  @media (max-width: 760px) {
    header :global(.search) {
      order: 1;
      width: 100%;
    }
  }
</style>
