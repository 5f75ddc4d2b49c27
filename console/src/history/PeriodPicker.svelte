<!-- Chooses the time that charts cover: up to now, or between two fixed times. -->
<script lang="ts">
  import { DAY, duration, HOUR, hourAndMinute, MINUTE, monthAndDay, timeOfDay } from '../format/time';
  import { clock } from '../state/clock.svelte';
  import { openDialog } from '../state/overlays.svelte';
  import Icon from '../ui/Icon.svelte';
  import { lengthOf, rangeOf, type Period } from './period';
  import RangeDialog from './RangeDialog.svelte';

  let { period, onchange }: { period: Period; onchange: (period: Period) => void } = $props();

  const SPANS = [15 * MINUTE, HOUR, 6 * HOUR, DAY, 7 * DAY, 30 * DAY];
  const length = $derived(lengthOf(period));
  const custom = $derived.by(() => {
    if (typeof period === 'number') return SPANS.includes(period) ? '' : duration(period);
    const time = length < 10 * MINUTE ? timeOfDay : hourAndMinute;
    const day = monthAndDay(period.from) === monthAndDay(period.until) ? '' : `${monthAndDay(period.until)} `;
    return `${monthAndDay(period.from)} ${time(period.from)} – ${day}${time(period.until)}`;
  });

  /** Moves the ends by fractions of the length. A range that reaches the present follows it again. */
  function move(start: number, end: number) {
    const now = clock.read();
    const range = rangeOf(period, now);
    const [from, until] = [Math.round(range.from + start * length), Math.round(range.until + end * length)];
    if (until - from <= 3660 * DAY) onchange(until >= now ? until - from : { from, until });
  }
</script>

<div class="row picker">
  <div class="segments" role="group" aria-label="Time range">
    {#each SPANS as span (span)}
      <button type="button" aria-pressed={period === span} onclick={() => onchange(span)}>{duration(span)}</button>
    {/each}
    <button
      type="button"
      class="number"
      aria-pressed={Boolean(custom)}
      aria-label={custom ? undefined : 'Other range'}
      title="Other range"
      onclick={() => openDialog(RangeDialog, { range: rangeOf(period, clock.read()), onchange })}
    >
      <Icon name="calendar" size={13} />{custom}
    </button>
  </div>
  <div class="segments wide-only" role="group" aria-label="Move in time">
    <button type="button" aria-label="Earlier" title="Earlier" onclick={() => move(-0.5, -0.5)}>
      <Icon name="left" size={13} />
    </button>
    <button type="button" aria-label="Zoom out" title="Zoom out" onclick={() => move(-0.5, 0.5)}>
      <Icon name="zoomOut" size={13} />
    </button>
    <button
      type="button"
      aria-label="Later"
      title="Later"
      disabled={typeof period === 'number'}
      onclick={() => move(0.5, 0.5)}
    >
      <Icon name="right" size={13} />
    </button>
  </div>
</div>

<style>
  .picker {
    max-width: 100%;
  }
  .segments + .segments > button {
    padding: 0 6px;
  }
  button:disabled {
    opacity: 0.4;
    cursor: default;
  }
  @media (max-width: 760px) {
    .picker,
    .segments {
      width: 100%;
    }
    .segments > button {
      flex: 1;
      justify-content: center;
      padding: 0 8px;
    }
  }
</style>
