<script lang="ts">
  import { isTable } from '../api/tree';
  import type { Result } from '../api/types';
  import { caption } from '../format/words';
  import Copy from '../ui/Copy.svelte';
  import DataTable from '../ui/DataTable.svelte';
  import Value from '../ui/Value.svelte';

  let { results }: { results: Result[] } = $props();

  const token = $derived(results.find((r) => r.name === 'token'));
  const facts = $derived(results.filter((r) => r !== token && !isTable(r.value) && r.value !== null && r.value !== ''));
</script>

{#if token}
  <div class="field">
    <span>Token</span><Copy text={String(token.value)} label="token" />
    <p class="hint">Copy it now. It is not shown again.</p>
  </div>
{/if}
{#if facts.length}
  <dl class="facts">
    {#each facts as fact (fact.name)}<dt>{caption(fact.name)}</dt>
      <dd class="wrap"><Value {...fact} /></dd>{/each}
  </dl>
{/if}
{#each results as { name, value } (name)}
  {#if isTable(value)}<div class="field">
      <h3>{caption(name)}</h3>
      <DataTable table={value} label={caption(name)} boxed />
    </div>{/if}
{/each}
