<!-- Shows what an assignment has created and no longer contains, and removes exactly that. -->
<script lang="ts">
  import { Action } from '../../api/resource.svelte';
  import { ask, byName, call, records } from '../../api/tree';
  import type { Value } from '../../api/types';
  import type { Tone } from '../../format/tones';
  import { capital, plural } from '../../format/words';
  import Dialog from '../../ui/Dialog.svelte';
  import SortedTable from '../../ui/SortedTable.svelte';
  import Status from '../../ui/Status.svelte';

  let { path, close }: { path: string; close: () => void } = $props();

  const TONES = new Map<string | undefined, Tone>([
    ['removed', 'normal'],
    ['kept', 'warning'],
    ['failed', 'error'],
  ]);

  const action = new Action();
  /** It is loaded once: a list that changed while it is read would remove what nobody has seen. */
  let answer = $state.raw<Record<string, Value>>();
  const rows = $derived(records(answer?.contexts));
  const removable = $derived(rows.filter((row) => row.outcome === 'removable').length);

  const load = async () => (answer = await ask(`${path}:leftovers`));
  void action.run(load);

  async function prune() {
    try {
      answer = byName((await call(`${path}:prune`, { texts: { digest: String(answer?.digest) } })).results);
    } catch (error) {
      await load();
      throw error;
    }
  }
</script>

<Dialog
  help="form/fleet-prune"
  title="Remove what is no longer assigned"
  submit="Remove {plural(removable, 'context')}"
  onsubmit={removable ? prune : undefined}
  danger
  wide
  {action}
  {close}
>
  <p class="soft">The assignment created these at the sites, and no longer contains them.</p>
  {#if answer}
    <div class="boxed">
      <SortedTable
        {rows}
        label="Leftovers"
        key={(row) => row.path}
        empty="Nothing is left over."
        columns={[
          { title: 'Path', by: (row) => row.path },
          { title: 'Kind', by: (row) => row.kind },
          { title: 'Outcome', by: (row) => row.outcome },
          { title: 'Detail', by: (row) => row.detail },
        ]}
      >
        {#snippet children(row)}
          <tr>
            <th scope="row" class="mono">{row.path}</th>
            <td>{row.kind}</td>
            <td><Status word={row.outcome ?? ''} tone={TONES.get(row.outcome) ?? 'notice'} /></td>
            <td class="detail">{capital(row.detail ?? '')}</td>
          </tr>
        {/snippet}
      </SortedTable>
    </div>
    {#if Number(answer.more)}<p class="hint">{answer.more} more are listed once these are removed.</p>{/if}
  {/if}
</Dialog>

<style>
  .detail {
    width: 100%;
    white-space: normal;
  }
</style>
