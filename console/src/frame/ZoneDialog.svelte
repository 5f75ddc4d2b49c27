<script lang="ts">
  import { exact, offsetName } from '../format/time';
  import { clock } from '../state/clock.svelte';
  import { zone } from '../state/zone.svelte';
  import Dialog from '../ui/Dialog.svelte';

  let { close }: { close: () => void } = $props();

  let chosen = $state(zone.chosen);
  const names = [...new Set(['UTC', zone.name, ...Intl.supportedValuesOf('timeZone')])].sort();
  // Each option begins with its city, so that typing the city selects it.
  const city = (name: string) => name.replace(/.*\//, '').replaceAll('_', ' ');
  const regions = Map.groupBy(names, (name) => (name.includes('/') ? name.split('/')[0] : 'General'));
  const id = $props.id();

  async function save() {
    zone.choose(chosen);
    close();
  }
</script>

<Dialog help="form/time-zone" title="Time zone" onsubmit={save} {close}>
  <div class="field">
    <label for={id}>Show times in</label>
    <select {id} class="input" bind:value={chosen}>
      <option value="">This browser's time zone ({zone.browser})</option>
      {#each regions as [region, all] (region)}
        <optgroup label={region}>
          {#each all as name (name)}<option value={name}>{city(name)} ({offsetName(clock.read(), name)})</option>{/each}
        </optgroup>
      {/each}
    </select>
  </div>
  <p class="hint">
    It is now {exact(clock.now)} in {zone.name}. This browser remembers the choice. For a wall display, add
    <code>tz={chosen || zone.browser}</code> to the parameters of its address.
  </p>
</Dialog>
