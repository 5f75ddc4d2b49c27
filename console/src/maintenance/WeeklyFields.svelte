<!-- The weekdays, the time of day and the length of a recurring window. -->
<script lang="ts">
  import { capital } from '../format/words';
  import { DAYS, type Weekly } from './plan';

  let { weekly = $bindable() }: { weekly: Weekly } = $props();

  function choose(day: string, on: boolean): void {
    weekly.days = DAYS.filter((other) => (other === day ? on : weekly.days.includes(other)));
  }
</script>

<div class="row wrapping" role="group" aria-label="Days">
  {#each DAYS as day (day)}
    <label class="row day">
      <input type="checkbox" bind:checked={() => weekly.days.includes(day), (on) => choose(day, on)} />{capital(day)}
    </label>
  {/each}
</div>
<div class="columns">
  <label class="field"><span>Starts at</span><input class="input" type="time" required bind:value={weekly.at} /></label>
  <label class="field">
    <span>Hours</span>
    <input class="input" type="number" min="0.25" max="168" step="0.25" required bind:value={weekly.hours} />
  </label>
</div>

<style>
  .day {
    gap: 4px;
    margin-right: 4px;
  }
</style>
