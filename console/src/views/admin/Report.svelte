<!-- The table that a function answers, with an optional action for each row. -->
<script lang="ts">
  import { Resource } from '../../api/resource.svelte';
  import { ask, call, isTable } from '../../api/tree';
  import { toast, toastFailure } from '../../state/overlays.svelte';
  import DataTable from '../../ui/DataTable.svelte';
  import Empty from '../../ui/Empty.svelte';
  import Loaded from '../../ui/Loaded.svelte';

  type Texts = Record<string, string>;
  interface Props {
    address: string;
    result: string;
    only?: string[];
    empty: string;
    action?: { label: string; address: string; texts: (row: Texts) => Texts | undefined };
  }
  let { address, result, only, empty, action }: Props = $props();

  const report = new Resource((signal) => ask(address, {}, signal));
</script>

{#snippet actions(row: Texts)}
  {const texts = $derived(action?.texts(row))}
  {#if action && texts}
    <button
      class="button compact"
      onclick={() => call(action.address, { texts }).then(() => toast('Done'), toastFailure)}
    >
      {action.label}
    </button>
  {/if}
{/snippet}

<Loaded from={report}>
  {#snippet children(results)}
    {const table = $derived(results[result])}
    {#if isTable(table) && table.rows.length}<DataTable {table} {only} label={result} actions={action && actions} />
    {:else}<Empty icon="events" title="Nothing to list" text={empty} />{/if}
  {/snippet}
</Loaded>
