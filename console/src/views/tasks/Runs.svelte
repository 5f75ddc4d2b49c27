<!-- The stored runs of a task, and the log of the selected one. -->
<script lang="ts">
  import { Resource } from '../../api/resource.svelte';
  import { ask, call, records } from '../../api/tree';
  import { numberKey, stateKey, timeKey, valueKey } from '../../format/order';
  import { display } from '../../format/values';
  import { caption } from '../../format/words';
  import { toastFailure } from '../../state/overlays.svelte';
  import { route } from '../../state/route.svelte';
  import { session } from '../../state/session.svelte';
  import Empty from '../../ui/Empty.svelte';
  import Loaded from '../../ui/Loaded.svelte';
  import SortedTable from '../../ui/SortedTable.svelte';
  import Status from '../../ui/Status.svelte';
  import Time from '../../ui/Time.svelte';
  import Outcome from './Outcome.svelte';
  import { runTone } from './task';

  let { path }: { path: string } = $props();

  const selected = $derived(route.params.run);
  const runs = new Resource(async (signal) => records((await ask(`${path}:runs`, {}, signal)).runs), 2000);
  const log = new Resource(async (signal) => (selected ? ask(`${path}:log`, { run: selected }, signal) : {}), 2000);
  const cancel = () => call(`${path}:cancel`, { texts: { run: selected ?? '' } }).catch(toastFailure);
  const open = $derived(runs.value?.some((r) => r.run === selected && ['waiting', 'running'].includes(r.status ?? '')));
</script>

<div class="runs">
  <div class="view">
    <Loaded from={runs}>
      {#snippet children(rows)}
        {#if rows.length === 0}<Empty icon="play" title="No runs yet" />
        {:else}
          <div class="scroll">
            <SortedTable
              {rows}
              key={(r) => r.run}
              columns={[
                { title: 'Run', by: (r) => r.run },
                { title: 'Status', by: (r) => stateKey(r.status, runTone(r.status ?? '')) },
                { title: 'Triggered', by: (r) => timeKey(r.time) },
                { title: 'By', by: (r) => `${r.trigger} ${r.by}` },
                { title: 'Attempts', by: (r) => numberKey(r.attempts), class: 'right' },
                { title: 'Duration', by: (r) => valueKey(r.duration, 'duration'), class: 'right' },
                { title: 'Error', by: (r) => r.error },
              ]}
            >
              {#snippet children({ run, status = '', time, trigger = '', by, attempts, duration, error })}
                {const link = $derived(route.with({ run }))}
                <tr class={['opens', { selected: run === selected }]} onclick={() => route.go(link)}>
                  <th scope="row"><a href={link}>{run}</a></th>
                  <td><Status word={status} tone={runTone(status)} /></td>
                  <td><Time at={time} /></td>
                  <td>{caption(trigger)} <span class="muted">{by}</span></td>
                  <td class="right">{attempts}</td>
                  <td class="right">{duration ? display(duration, 'duration') : ''}</td>
                  <td class="fill">{error}</td>
                </tr>
              {/snippet}
            </SortedTable>
          </div>
        {/if}
      {/snippet}
    </Loaded>
  </div>
  {#if selected}
    <section class="stack pad" aria-label="Run {selected}">
      <div class="row">
        <h2 class="grow">Run {selected}</h2>
        {#if open && session.can(path, 'operate')}<button class="button" onclick={cancel}>Cancel run</button>{/if}
      </div>
      <Loaded from={log}>{#snippet children(outcome)}<Outcome {outcome} />{/snippet}</Loaded>
    </section>
  {/if}
</div>

<style>
  .runs {
    display: flex;
    flex: 1;
    min-height: 0;
  }
  section {
    flex: none;
    width: 380px;
    overflow: auto;
    border-left: 1px solid var(--line);
  }
  @media (max-width: 900px) {
    .runs {
      flex-direction: column;
    }
    section {
      width: auto;
      max-height: 50%;
      border-top: 1px solid var(--line);
      border-left: 0;
    }
  }
</style>
