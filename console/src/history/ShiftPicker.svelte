<script lang="ts">
  import { DAY, duration, HOUR } from '../format/time';

  let { shift = $bindable() }: { shift: number } = $props();
</script>

<select class="input fit" aria-label="Compare with" bind:value={shift}>
  <option value={0}>No comparison</option>
  <option value={HOUR}>With an hour earlier</option>
  <option value={DAY}>With a day earlier</option>
  <option value={7 * DAY}>With a week earlier</option>
  <option value={364 * DAY}>With 52 weeks earlier</option>
  {#if ![0, HOUR, DAY, 7 * DAY, 364 * DAY].includes(shift)}<option value={shift}>
      With {duration(shift)} earlier
    </option>{/if}
</select>
