<script lang="ts">
  import { DAY, HOUR } from '../format/time';

  let { shift = $bindable() }: { shift: number } = $props();
</script>

<select class="input fit" aria-label="Compare with" bind:value={shift}>
  <option value={0}>No comparison</option>
  <option value={HOUR}>With an hour earlier</option>
  <option value={DAY}>With a day earlier</option>
  <option value={7 * DAY}>With a week earlier</option>
  <option value={364 * DAY}>With 52 weeks earlier</option>
</select>
