<!-- The messages of a queue, in order. Looking reserves nothing. -->
<script lang="ts">
  import { Resource } from '../../api/resource.svelte';
  import { ask, records } from '../../api/tree';
  import { numberKey, stateKey, timeKey } from '../../format/order';
  import type { Tone } from '../../format/tones';
  import { openDialog } from '../../state/overlays.svelte';
  import Empty from '../../ui/Empty.svelte';
  import Loaded from '../../ui/Loaded.svelte';
  import { Sort } from '../../ui/sort.svelte';
  import SortedTable from '../../ui/SortedTable.svelte';
  import Status from '../../ui/Status.svelte';
  import Time from '../../ui/Time.svelte';
  import MessageDialog from './MessageDialog.svelte';

  interface Props {
    path: string;
    /** The state to list; empty for all. */
    only: string;
    redrive: (id?: string) => void;
    remove?: (id?: string) => void;
  }
  let { path, only, redrive, remove }: Props = $props();

  const TONES: Record<string, Tone> = { ready: 'normal', delayed: 'off', reserved: 'notice', dead: 'warning' };
  const sort = new Sort();
  let pages = $state(['0']);
  const page = new Resource(async (signal) => {
    const answer = await ask(`${path}:peek`, { state: only, count: '50', after: pages.at(-1) ?? '0' }, signal);
    const rows = records(answer.messages);
    return { rows, next: answer.more ? rows.at(-1)?.id : undefined };
  }, 3000);
</script>

<Loaded from={page}>
  {#snippet children({ rows, next })}
    {#if rows.length === 0 && pages.length === 1}
      <Empty icon="queues" title={only === 'dead' ? 'No dead letters' : `No ${only} messages`} />
    {:else}
      <div class="scroll">
        <SortedTable
          {rows}
          key={(r) => r.id}
          partial={Boolean(next) || pages.length > 1}
          {sort}
          columns={[
            { title: 'ID', by: (r) => r.id, class: 'right' },
            { title: 'State', by: (r) => stateKey(r.state, TONES[r.state ?? '']) },
            { title: 'Put', by: (r) => timeKey(r.time) },
            { title: 'Attempts', by: (r) => numberKey(r.attempts), class: 'right' },
            { title: 'Body', by: (r) => r.body },
            { title: 'Last failure', by: (r) => r.reason },
            { title: 'Actions' },
          ]}
        >
          {#snippet children(message)}
            <tr>
              <th scope="row" class="right number">{message.id}</th>
              <td>
                <Status word={message.state ?? ''} tone={TONES[message.state ?? '']} />
                {#if message.until}<span class="muted">(ends <Time at={message.until} />)</span>{/if}
              </td>
              <td><Time at={message.time} /></td>
              <td class="right number">{message.attempts}</td>
              <td class="fill mono">{message.body?.slice(0, 300)}</td>
              <td title={message.reason}>{message.reason || '–'}</td>
              <td class="right">
                {#if message.state === 'dead'}
                  <button class="button compact" onclick={() => redrive(message.id)}>Redrive</button>
                {/if}
                <button class="button compact" onclick={() => openDialog(MessageDialog, { message })}>View</button>
                {#if remove}<button class="button compact" onclick={() => remove?.(message.id)}>Delete…</button>{/if}
              </td>
            </tr>
          {/snippet}
        </SortedTable>
        {#if next || pages.length > 1}
          <div class="row pad">
            <button class="button" disabled={pages.length === 1} onclick={() => pages.pop()}>Previous</button>
            <button class="button" disabled={!next} onclick={() => next && pages.push(next)}>Next</button>
          </div>
        {/if}
      </div>
    {/if}
  {/snippet}
</Loaded>
