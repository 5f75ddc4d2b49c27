<script lang="ts">
  import { Resource } from '../../api/resource.svelte';
  import { find } from '../../api/tree';
  import Empty from '../../ui/Empty.svelte';
  import Loaded from '../../ui/Loaded.svelte';
  import Assignment from './Assignment.svelte';

  const page = new Resource(
    (signal) => find({ path: '/fleet', kind: 'fleet-assignment', limit: 1000 }, signal),
    10_000,
  );
</script>

<Loaded from={page}>
  {#snippet children({ children: all })}
    {#if all.length === 0}<Empty icon="upload" title="No assignments" />
    {:else}
      <div class="scroll">
        {#each all as one (one.path)}<Assignment path={one.path} />{/each}
      </div>
    {/if}
  {/snippet}
</Loaded>
