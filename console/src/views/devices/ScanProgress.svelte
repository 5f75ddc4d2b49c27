<!-- How far the running scan of a node is, with a button that stops it. -->
<script lang="ts">
  import { Readings } from '../../api/readings.svelte';
  import { call } from '../../api/tree';
  import { toastFailure } from '../../state/overlays.svelte';

  let { folder }: { folder: string } = $props();

  const readings = new Readings(() => [folder]);
  /** Until this scan has begun, the counts are those of the last one. */
  const running = $derived(readings.get(folder, 'discovery_state')?.value === 'running');
  const count = (name: string) => (running ? Number(readings.get(folder, `discovery_${name}`)?.value ?? 0) : 0);
</script>

<div class="row">
  <progress class="grow" aria-label="Scan" max={count('total') || 1} value={count('done')}></progress>
  <span class="number muted">{count('found')} found</span>
  <button type="button" class="button compact" onclick={() => call(`${folder}:cancel_discovery`).catch(toastFailure)}>
    Stop
  </button>
</div>

<style>
  progress {
    accent-color: var(--accent-solid);
  }
</style>
