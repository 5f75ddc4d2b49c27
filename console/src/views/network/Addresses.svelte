<!-- The addresses that this node announces before it moves, and which peers have learned them. -->
<script lang="ts">
  import { Action, Resource } from '../../api/resource.svelte';
  import { ask, isTable, records, write } from '../../api/tree';
  import type { Value } from '../../api/types';
  import { plural } from '../../format/words';
  import DataTable from '../../ui/DataTable.svelte';
  import Empty from '../../ui/Empty.svelte';
  import Failure from '../../ui/Failure.svelte';
  import Loaded from '../../ui/Loaded.svelte';
  import Status from '../../ui/Status.svelte';

  const report = new Resource((signal) => ask('/links:announced', {}, signal), 5000);
  const action = new Action();
  const saved = $derived(typeof report.value?.addresses === 'string' ? report.value.addresses : '');
  let addresses = $derived(saved);
  /** The result of the last check, which replaces the live table until it is dismissed. */
  let checked = $state.raw<Value>();

  function announce(event: SubmitEvent) {
    event.preventDefault();
    checked = undefined;
    void action.run(() => write('/links:announce', { value: addresses.trim() }));
  }

  const check = () => action.run(async () => (checked = (await ask('/links:announced', { check: 'true' })).peers));
</script>

<form onsubmit={announce}>
  <label class="field">
    <span>Further addresses of this node</span>
    <input class="input mono" placeholder="e.g. hq.example.net:7443" bind:value={addresses} />
    <span class="hint">
      Separated by commas. Nodes that dial this one learn them. Keep the old address until all are ready.
    </span>
  </label>
  <div class="buttons">
    <button class="button primary" disabled={action.busy || addresses === saved}>Announce</button>
    <button type="button" class="button" disabled={action.busy || !saved} onclick={check}>Check from each peer</button>
    {#if checked}
      <button type="button" class="button" onclick={() => (checked = undefined)}>Back to the live list</button>
    {/if}
  </div>
  {#if action.problem}<Failure problem={action.problem} />{/if}
</form>
<Loaded from={report}>
  {#snippet children(results)}
    {const table = $derived(checked ?? results.peers)}
    {#if isTable(table) && table.rows.length}
      {const waiting = $derived(records(table).filter((peer) => peer.ready !== 'true').length)}
      <p class="summary" role="status">
        <Status
          word={waiting ? 'warning' : 'ok'}
          text={waiting ? `${waiting} of ${plural(table.rows.length, 'peer')} not ready` : 'All peers are ready'}
        />
      </p>
      <DataTable {table} label="peers" />
    {:else}<Empty icon="link" title="Nothing to list" text={saved ? 'No links.' : 'No address is announced.'} />{/if}
  {/snippet}
</Loaded>

<style>
  form {
    display: grid;
    gap: 8px;
    max-width: 640px;
    padding: 16px;
  }
  .summary {
    padding: 0 16px 12px;
    font-weight: 500;
  }
  .buttons {
    display: flex;
    flex-wrap: wrap;
    gap: 8px;
  }
</style>
