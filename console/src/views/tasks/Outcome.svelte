<!-- How a run or a test ended, with what it printed. -->
<script lang="ts">
  import type { Value } from '../../api/types';
  import { display } from '../../format/values';
  import { caption } from '../../format/words';
  import Status from '../../ui/Status.svelte';
  import { runTone } from './task';

  let { outcome }: { outcome: Record<string, Value> } = $props();
  const status = $derived(String(outcome.status));
</script>

<div class="stack tight" role="status">
  <p class="row">
    <Status word={status} tone={runTone(status)} />
    {#if outcome.duration !== '0s'}<span class="muted">{display(outcome.duration, 'duration')}</span>{/if}
  </p>
  {#each ['error', 'input', 'output', 'result'].filter((name) => outcome[name]) as name (name)}
    <div class="field">
      <span>{caption(name)}</span>
      <pre>{outcome[name]}</pre>
    </div>
  {/each}
</div>

<style>
  pre {
    margin: 0;
    padding: 8px 10px;
    border-radius: var(--radius);
    background: var(--sunken);
    overflow-wrap: anywhere;
    white-space: pre-wrap;
  }
</style>
