<!-- The definitions of users who have left, with what has become of each. -->
<script lang="ts">
  import { Resource } from '../../api/resource.svelte';
  import DataTable from '../../ui/DataTable.svelte';
  import Empty from '../../ui/Empty.svelte';
  import Loaded from '../../ui/Loaded.svelte';
  import { authored } from './leavers';

  const COLUMNS = ['path', 'kind', 'user', 'reason', 'effect', 'destinations', 'reviewed'];

  const definitions = new Resource((signal) => authored('', signal), 15_000);
</script>

<Loaded from={definitions}>
  {#snippet children(table)}
    {#if table.rows.length}<DataTable {table} only={COLUMNS} label="Definitions" />
    {:else}<Empty icon="check" title="Nothing to review" text="No definition depends on a user who has left." />{/if}
  {/snippet}
</Loaded>
