<!-- One fact about an object, the same in the table and on the object's page. -->
<script lang="ts">
  import { toneOf } from '../../format/tones';
  import { capital } from '../../format/words';
  import { clock } from '../../state/clock.svelte';
  import Mark from '../../ui/Mark.svelte';
  import Status from '../../ui/Status.svelte';
  import Time from '../../ui/Time.svelte';
  import Cell from '../Cell.svelte';
  import { inAlarm, isGood, type Read } from './objects';
  import { controlOf, slotsOf } from './priorities';

  let { fact, read }: { fact: 'value' | 'quality' | 'status' | 'override' | 'updates'; read: Read } = $props();

  const value = $derived(read('value'));
  const status = $derived(read('status'));
  const updates = $derived(read('updates'));
  const overridden = $derived(read('overridden'));

  /** The state's text, unless its quality differs from that of the value, which it could then mask. */
  const present = $derived.by(() => {
    const text = read('text');
    return text?.value && text.quality === value?.quality ? text : value;
  });

  const level = $derived(controlOf(read));
  const until = $derived(level && slotsOf(read).get(level)?.until);
  /** Whether a priority causes the override. Otherwise the device itself flags it, as for a hand switch. */
  const commanded = $derived(until || level === 1 || level === 8);
  const current = $derived(isGood(overridden) && (!commanded || isGood(read('priorities'))));
</script>

{#if fact === 'value'}
  {#if value?.value === null}<span class="muted">–</span>{:else}<Cell reading={present} />{/if}
{:else if fact === 'quality'}
  {#if value}<Status word={value.reason ?? value.quality} tone={toneOf(value.quality)} />{/if}
{:else if fact === 'status'}
  {#if !status?.value || !isGood(status)}
    <span class="muted">{status?.value ? `Was ${status.value}` : '–'}</span>
  {:else if status.value === 'ok'}
    <span class="soft">OK</span>
  {:else}
    <Cell reading={{ ...status, value: capital(String(status.value)) }} tone={inAlarm(status) ? 'error' : 'warning'} />
  {/if}
{:else if fact === 'updates'}
  {#if isGood(updates)}<span class="soft">{updates?.value === 'cov' ? 'COV' : 'Polled'}</span>
  {:else}<span class="muted">–</span>{/if}
{:else if overridden?.value}
  <span class="toned" data-tone={current ? 'warning' : 'unknown'}>
    <Mark tone={current ? 'warning' : 'unknown'} size={10} label="Overridden" />
    {#if !commanded}At the device
    {:else if until}Priority {level}, {Date.parse(until) > clock.now ? 'ends' : 'due'} <Time at={until} />
    {:else}Priority {level}, no end{/if}
    {#if !current}(last known){/if}
  </span>
{:else}
  <span class="muted">{isGood(overridden) ? 'No' : '–'}</span>
{/if}
