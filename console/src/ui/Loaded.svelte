<!-- The loading, denied, failed and outdated states of a resource, the same in every view. -->
<script lang="ts" generics="T">
  import type { Snippet } from 'svelte';
  import { live } from '../api/live.svelte';
  import { refreshAll, type Loading } from '../api/resource.svelte';
  import { capital } from '../format/words';
  import Empty from './Empty.svelte';

  let { from, children }: { from: Loading<T>; children: Snippet<[T]> } = $props();
  const problem = $derived(from.problem);
</script>

{#if from.value !== undefined}
  {#if problem && !live.lostSince}
    <p class="outdated" data-tone="unknown" role="status">This may be out of date: {problem.message}</p>
  {/if}
  {@render children(from.value)}
{:else if problem?.kind === 'denied'}
  <Empty icon="lock" title="You do not have access" text={capital(problem.message)} />
{:else if problem?.kind === 'not-found'}
  <Empty icon="search" title="Not found" text="It does not exist, or you do not have the right to see it." />
{:else if problem}
  <Empty
    icon={problem.kind === 'offline' ? 'offline' : 'warning'}
    title={capital(problem.message)}
    text={capital(problem.remedy ?? '')}
  >
    <button type="button" class="button" onclick={refreshAll}>Try again</button>
  </Empty>
{:else}
  <div class="skeleton" role="status" aria-busy="true" aria-label="Loading"><i></i><i></i><i></i></div>
{/if}

<style>
  .outdated {
    flex: none;
    padding: 4px 16px;
    background: var(--hatch), var(--tone-soft);
    color: var(--tone);
  }
  .skeleton {
    display: grid;
    gap: 16px;
    padding: 20px 16px;
    animation: appear 0.2s 0.2s both;
  }
  i {
    width: 60%;
    height: 12px;
    border-radius: 6px;
    background: var(--hover);
  }
  i:nth-child(2) {
    width: 80%;
  }
  i:nth-child(3) {
    width: 40%;
  }
  @keyframes appear {
    from {
      opacity: 0;
    }
  }
</style>
