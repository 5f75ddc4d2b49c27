<!-- The stored runs of a saved report, of this node or another. -->
<script lang="ts">
  import { Action, Resource } from '../../api/resource.svelte';
  import { quantity } from '../../format/values';
  import Failure from '../../ui/Failure.svelte';
  import Icon from '../../ui/Icon.svelte';
  import Loaded from '../../ui/Loaded.svelte';
  import { save, storedRuns } from './report';

  let { path }: { path: string } = $props();

  const FIRST = 5;
  const action = new Action();
  const runs = new Resource((signal) => storedRuns(path, signal), 60_000);
  let all = $state(false);
</script>

<section aria-label="Stored runs">
  <h2 class="pad">Stored runs</h2>
  {#if action.problem}<div class="pad"><Failure problem={action.problem} /></div>{/if}
  <Loaded from={runs}>
    {#snippet children(list)}
      {#each all ? list : list.slice(0, FIRST) as run (run.id)}
        <div class="row run">
          <button
            class="button"
            disabled={action.busy}
            onclick={() => action.run(() => save({ saved: path, stored: run.id }, run.file))}
          >
            <Icon name="download" size={14} /><span class="clip">{run.file}</span>
          </button>
          <span>{run.period}</span>
          <span class="muted">{quantity(Number(run.bytes), 'B')}</span>
          {#if run.complete !== 'true'}<span class="toned" data-tone="warning">Incomplete</span>{/if}
          {#if run.withheld === 'true'}
            <span class="muted">Has data that a site has withdrawn, so only administrators can read it</span>
          {/if}
        </div>
      {:else}
        <p class="run muted">None yet, or none whose content you may see. Each scheduled run is stored.</p>
      {/each}
      {#if !all && list.length > FIRST}
        <div class="run"><button class="button" onclick={() => (all = true)}>Show all {list.length}</button></div>
      {/if}
    {/snippet}
  </Loaded>
</section>

<style>
  section {
    padding-bottom: 12px;
    border-bottom: 1px solid var(--line);
  }
  .run {
    flex-wrap: wrap;
    gap: 4px 16px;
    padding: 3px 16px;
  }
</style>
