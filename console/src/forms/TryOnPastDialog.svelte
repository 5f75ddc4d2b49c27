<!-- Shows how many alerts an assignment's changes would have raised at each site. -->
<script lang="ts">
  import { onDestroy } from 'svelte';
  import { Action } from '../api/resource.svelte';
  import { ask, records } from '../api/tree';
  import type { Value } from '../api/types';
  import type { Tone } from '../format/tones';
  import { capital, plural } from '../format/words';
  import Dialog from '../ui/Dialog.svelte';
  import SortedTable from '../ui/SortedTable.svelte';
  import Status from '../ui/Status.svelte';

  let { address, texts, close }: { address: string; texts: Record<string, string>; close: () => void } = $props();

  const DAY = 86_400_000;
  const TONES = new Map<string | undefined, Tone>([
    ['complete', 'normal'],
    ['partial', 'warning'],
    ['unknown', 'unknown'],
  ]);

  const action = new Action();
  const closed = new AbortController();
  let days = $state(7);
  let answer = $state.raw<Record<string, Value>>();
  const count = (text?: string) => (text ? Number(text) : undefined);

  async function replay() {
    answer = undefined;
    answer = await ask(address, { ...texts, from: new Date(Date.now() - days * DAY).toISOString() }, closed.signal);
  }
  void action.run(replay);
  onDestroy(() => closed.abort());
</script>

<Dialog help="form/fleet-try" title="Try on the past" wide {action} {close}>
  <div class="row wrapping">
    <p class="soft grow">Each site replays the changed alert definitions and checks. Nothing is changed.</p>
    <select
      class="input fit"
      aria-label="Period"
      disabled={action.busy}
      bind:value={days}
      onchange={() => action.run(replay)}
    >
      {#each [1, 7, 30] as n (n)}<option value={n}>Last {plural(n, 'day')}</option>{/each}
    </select>
  </div>
  <p role="status">
    {#if action.busy}Replaying. This can take two minutes.{:else if answer}<strong>{answer.summary}</strong>{/if}
  </p>
  {#if answer}
    <div class="boxed">
      <SortedTable
        rows={records(answer.sites)}
        label="Sites"
        key={(row) => row.site}
        empty="No site matches."
        columns={[
          { title: 'Site', by: (row) => row.site },
          { title: 'Result', by: (row) => row.state },
          { title: 'Alerts', by: (row) => count(row.alerts) },
          { title: 'Instead of', by: (row) => count(row.before) },
          { title: 'Detail', by: (row) => row.detail },
        ]}
      >
        {#snippet children(row)}
          <tr>
            <th scope="row" class="mono">{row.site}</th>
            <td><Status word={row.state ?? ''} tone={TONES.get(row.state) ?? 'off'} /></td>
            <td>{row.alerts || '–'}</td>
            <td>{row.before || '–'}</td>
            <td class="detail">{capital(row.detail ?? '')}</td>
          </tr>
        {/snippet}
      </SortedTable>
    </div>
  {/if}
</Dialog>

<style>
  .detail {
    width: 100%;
    white-space: normal;
  }
</style>
