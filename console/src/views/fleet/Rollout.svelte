<!-- How the roll-out of a staged assignment stands, and the way to resume it. -->
<script lang="ts">
  import { Readings } from '../../api/readings.svelte';
  import { call } from '../../api/tree';
  import Dialog from '../../ui/Dialog.svelte';
  import Icon from '../../ui/Icon.svelte';

  let { path }: { path: string } = $props();

  const readings = new Readings(() => [`${path}:rollout`, `${path}:rollout_detail`]);
  const phase = $derived(String(readings.get(path, 'rollout')?.value ?? ''));
  const reason = $derived(String(readings.get(path, 'rollout_detail')?.value ?? ''));

  let asking = $state(false);
  const close = () => (asking = false);
</script>

{#if phase === 'stopped' || phase === 'paused'}
  <div class="pad">
    <p class="notice" data-tone={phase === 'stopped' ? 'error' : 'warning'}>
      <Icon name="warning" />
      <span class="grow">The roll-out has {phase}: {reason}.</span>
      <button class="button compact" onclick={() => (asking = true)}>Resume…</button>
    </p>
  </div>
{:else if phase}
  <p class="pad muted">The staged roll-out is {phase}{reason ? `: ${reason}` : ''}.</p>
{/if}

{#if asking}
  <Dialog
    help="alert/rollout-held"
    title="Resume the roll-out"
    submit="Resume"
    onsubmit={() => call(`${path}:resume`).then(close)}
    {close}
  >
    <p>
      {phase === 'stopped'
        ? 'The sites that took this version back get it again, with a new trial.'
        : 'This version goes on to further sites in spite of what was found.'}
      To correct it instead, change the assignment.
    </p>
  </Dialog>
{/if}
