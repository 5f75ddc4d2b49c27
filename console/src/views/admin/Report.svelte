<!-- The table that a function answers, with an optional action for each row. -->
<script lang="ts">
  import { Resource } from '../../api/resource.svelte';
  import { ask, byName, call, isTable } from '../../api/tree';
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
    /** How often it is read again, in milliseconds. */
    every?: number;
  }
  let { address, result, only, empty, action, every }: Props = $props();

  // svelte-ignore state_referenced_locally
  const report = new Resource((signal) => ask(address, {}, signal), every);

  /** An action that could not do all of its work says so in the result `left`. */
  async function act(at: string, texts: Texts) {
    const { left } = byName((await call(at, { texts })).results);
    if (typeof left === 'string' && left) throw new Error(`Done, but ${left}`);
    toast('Done');
  }
</script>

{#snippet actions(row: Texts)}
  {const texts = $derived(action?.texts(row))}
  {#if action && texts}
    <button class="button compact" onclick={() => act(action.address, texts).catch(toastFailure)}>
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
