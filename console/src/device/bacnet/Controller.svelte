<!-- What a BACnet device is, where it answers, and how far its objects are read. -->
<script lang="ts">
  import { Readings } from '../../api/readings.svelte';
  import type { Context } from '../../api/types';
  import { capital, plural } from '../../format/words';
  import CallDialog from '../../forms/CallDialog.svelte';
  import { openDialog } from '../../state/overlays.svelte';
  import { session } from '../../state/session.svelte';
  import Failure from '../../ui/Failure.svelte';
  import Icon from '../../ui/Icon.svelte';
  import Cell from '../Cell.svelte';
  import { isGood } from './objects';

  let { device }: { device: Context } = $props();

  const FACTS = Object.entries({
    name: 'Name',
    vendor: 'Vendor',
    firmware: 'Firmware',
    system_status: 'System status',
    bound_to: 'Bound to',
  });
  const COUNTS = Object.entries({
    subscribed: 'COV',
    polled: 'Polled',
    overridden_objects: 'Overridden',
    bad_objects: 'Bad',
  });

  const readings = new Readings(() => [device.path]);
  const read = (name: string) => readings.get(device.path, name);
  const count = (name: string) => (isGood(read(name)) ? Number(read(name)?.value) : 0);

  const warning = $derived(read('warning'));
  const pending = $derived(count('pending_objects'));
  const described = $derived(count('subscribed') + count('polled'));
  const problems = $derived(device.functions.find((f) => f.name === 'problems' && session.can(device.path, f.right)));

  function toneOfFact(name: string) {
    if (name === 'system_status' && read(name)?.value !== 'operational') return 'warning';
    if (name === 'overridden_objects' && count(name)) return 'warning';
    if (name === 'bad_objects' && count(name)) return 'error';
  }
</script>

{#snippet facts(list: [string, string][])}
  {#each list as [name, label] (name)}
    <div>
      <dt class="hint">{label}</dt>
      <dd><Cell reading={read(name)} tone={toneOfFact(name)} /></dd>
    </div>
  {/each}
{/snippet}

<Failure problem={readings.problem} />
{#if warning?.value}
  <p class={['notice', { stale: !isGood(warning) }]} data-tone="warning" role="status">
    <Icon name="warning" /><bdi>{capital(String(warning.value))}</bdi>
  </p>
{/if}
<dl>
  <div>
    <dt class="hint">Instance</dt>
    <dd class="number">{read('instance')?.value ?? '–'}</dd>
  </div>
  {@render facts(FACTS)}
</dl>
<dl>{@render facts(COUNTS)}</dl>
{#if pending}
  <label class="row">
    <span class="soft number">Reading objects: {pending.toLocaleString('en')} to go</span>
    <progress class="grow" max={described + pending} value={described}></progress>
  </label>
{/if}
{#if count('left_out')}
  <p class="muted">
    Not listed: {plural(count('left_out'), 'object')} of other types.
    {#if problems}
      <button class="link" onclick={() => openDialog(CallDialog, { context: device, fn: problems, atOnce: true })}>
        Show which
      </button>
    {/if}
  </p>
{/if}

<style>
  dl {
    display: flex;
    flex-wrap: wrap;
    gap: 8px 24px;
    overflow-wrap: anywhere;
  }
  progress {
    accent-color: var(--accent-solid);
  }
</style>
