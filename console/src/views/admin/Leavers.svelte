<!-- The definitions of users who have left, with what has become of each. -->
<script lang="ts">
  import { Resource } from '../../api/resource.svelte';
  import { ask, isTable } from '../../api/tree';
  import type { Table } from '../../api/types';
  import DataTable from '../../ui/DataTable.svelte';
  import Empty from '../../ui/Empty.svelte';
  import Loaded from '../../ui/Loaded.svelte';

  const COLUMNS = ['path', 'kind', 'user', 'reason', 'effect', 'destinations', 'reviewed'];

  const definitions = new Resource(async (signal) => {
    const all: Table = { columns: [], rows: [] };
    let offset = 0;
    do {
      const page = await ask('/system:list_authored', { offset: String(offset) }, signal);
      if (!isTable(page.definitions)) break;
      all.columns = page.definitions.columns;
      all.rows.push(...page.definitions.rows);
      offset = Number(page.next);
    } while (offset > 0);
    return all;
  }, 15_000);
</script>

<Loaded from={definitions}>
  {#snippet children(table)}
    {#if table.rows.length}<DataTable {table} only={COLUMNS} label="Definitions" />
    {:else}<Empty icon="check" title="Nothing to review" text="No definition depends on a user who has left." />{/if}
  {/snippet}
</Loaded>
