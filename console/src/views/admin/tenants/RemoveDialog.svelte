<!-- Lists what the removal of a tenant deletes and what remains, and removes it. -->
<script lang="ts">
  import { ask, call } from '../../../api/tree';
  import type { Table } from '../../../api/types';
  import { base } from '../../../format/paths';
  import Dialog from '../../../ui/Dialog.svelte';

  let { path, name, close }: { path: string; name: string; close: () => void } = $props();

  const OUTCOMES = { removed: 'Deleted', kept: 'Remains' };
  const preview = $derived(ask(`${path}:delete`, { name: base(path), dry_run: 'true' }));
  const remove = () => call(`${path}:delete`, { texts: { name: base(path) } }).then(close);
</script>

<Dialog help="form/remove-tenant" title="Remove {name}?" {close} submit="Remove tenant" danger onsubmit={remove}>
  <p class="soft wrap">This cannot be undone. To keep its data, export that first.</p>
  {#await preview then { items }}
    {#each Object.entries(OUTCOMES) as [outcome, heading] (outcome)}
      <section>
        <h3>{heading}</h3>
        <dl>
          {#each (items as Table).rows.filter((row) => row[0] === outcome) as [, what, detail] (what)}
            <dt>{what}</dt>
            <dd class="soft wrap">{detail}</dd>
          {/each}
        </dl>
      </section>
    {/each}
  {:catch problem}
    <p class="wrap" role="alert">{problem.message}</p>
  {/await}
</Dialog>

<style>
  dl {
    display: grid;
    grid-template-columns: 9em 1fr;
    gap: 4px 12px;
    margin: 6px 0 0;
  }
  dd {
    margin: 0;
  }
</style>
