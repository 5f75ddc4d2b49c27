<!-- A row for each day, with its shifts from midnight to midnight. -->
<script lang="ts">
  import { hourAndMinute } from '../../format/time';
  import { clock } from '../../state/clock.svelte';
  import { toast } from '../../state/overlays.svelte';
  import { addDays, DAYS_SHOWN, daysFrom, NOT_RECORDED, periodText, type Period, type Shift } from './schedule';

  interface Props {
    first: string;
    shifts: Shift[];
    stale: boolean;
    /** Gets a shift that has not ended. */
    onchoose?: (shift: Shift) => void;
  }
  let { first, shifts, stale, onchoose }: Props = $props();

  const dayName = new Intl.DateTimeFormat(undefined, {
    weekday: 'short',
    month: 'short',
    day: 'numeric',
    timeZone: 'UTC',
  });
  const dates = $derived(Array.from({ length: DAYS_SHOWN }, (_, i) => addDays(first, i)));

  const percent = (time: number, day: Period) =>
    100 * Math.min(Math.max((time - day.from) / (day.until - day.from), 0), 1);
  const isGap = (shift: Shift) => shift.problem !== '' && shift.problem !== NOT_RECORDED;
  const holder = (shift: Shift) => (isGap(shift) ? 'Nobody' : shift.user || 'Unknown');
  const why = (shift: Shift) => shift.problem || (shift.override ? 'override' : shift.layer);
  const summary = (shift: Shift) => `${holder(shift)}, ${periodText(shift)} (${why(shift)})`;
  const choose = (shift: Shift) => (onchoose && shift.until > clock.now ? onchoose(shift) : toast(summary(shift)));
</script>

<div class="calendar">
  <div class="hours hint" aria-hidden="true">
    {#each ['00:00', '06:00', '12:00', '18:00'] as hour (hour)}<span>{hour}</span>{/each}
  </div>
  {#each dates as date (date)}
    {const day = $derived(daysFrom(date, 1))}
    {const today = $derived(day.from <= clock.now && clock.now < day.until)}
    <time class={['small', today ? 'today' : 'soft']} datetime={date}>{dayName.format(Date.parse(date))}</time>
    <div class="day">
      {#each shifts.filter((shift) => shift.from < day.until && shift.until > day.from) as shift (shift.from)}
        <button
          class={['clip small', { stale, override: shift.override, gap: isGap(shift) }]}
          style:left="{percent(shift.from, day)}%"
          style:width="{percent(shift.until, day) - percent(shift.from, day)}%"
          title={summary(shift)}
          onclick={() => choose(shift)}
        >
          <strong>{holder(shift)}</strong>
          {#if shift.from > day.from}{hourAndMinute(shift.from)}{/if}
          {#if why(shift) !== 'base'}<span class="wide-only">· {why(shift)}</span>{/if}
        </button>
      {/each}
      {#if today}<i style:left="{percent(clock.now, day)}%"></i>{/if}
    </div>
  {/each}
</div>

<style>
  .calendar {
    display: grid;
    grid-template-columns: max-content minmax(0, 1fr);
    align-items: center;
    gap: 4px 12px;
  }
  .hours {
    display: grid;
    grid-column: 2;
    grid-template-columns: repeat(4, 1fr);
  }
  .today {
    color: var(--accent);
    font-weight: 600;
  }
  .day {
    position: relative;
    height: var(--row);
  }
  button {
    position: absolute;
    height: 100%;
    padding: 0;
    border: 1px solid var(--line-strong);
    border-radius: 4px;
    background: var(--hover);
    color: var(--text-2);
    text-align: left;
    text-indent: 6px;
  }
  button:hover {
    border-color: var(--accent);
  }
  .override {
    border: 1px dashed var(--accent);
    background: var(--accent-soft);
  }
  .gap {
    border-color: var(--warning-mark);
    background: var(--warning-soft);
    color: var(--warning);
  }
  i {
    position: absolute;
    inset-block: -3px;
    width: 2px;
    background: var(--accent);
    pointer-events: none;
  }
</style>
