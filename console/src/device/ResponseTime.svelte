<!-- The chart of a device's response time, from which a limit on it is set. -->
<script lang="ts">
  import type { Context } from '../api/types';
  import { HOUR, parseDuration, SECOND } from '../format/time';
  import { relativeTo } from '../forms/paths';
  import { durationText, type Period } from '../history/period';
  import PeriodPicker from '../history/PeriodPicker.svelte';
  import Plot from '../history/Plot.svelte';
  import { useSites } from '../state/overview.svelte';
  import { session } from '../state/session.svelte';
  import Icon from '../ui/Icon.svelte';
  import { defineAlert } from '../views/admin/sections';

  let { device, name }: { device: Context; name: string } = $props();

  const sites = useSites();
  let period = $state.raw<Period>(HOUR);

  const lengthOf = (setting: string) => parseDuration(String(device.settings.find((s) => s.name === setting)?.value));

  /** The proposed delay lasts until the next poll has ended, so that one slow answer pages nobody. */
  function addLimit() {
    const site = sites.of(device.path)?.path ?? '/';
    const delay = Math.ceil((lengthOf('poll_interval') + lengthOf('timeout')) / SECOND) * SECOND;
    defineAlert(site, `${relativeTo(site, device.path)}:${name}`, delay ? durationText(delay) : '');
  }
</script>

<section class="card" aria-label="Response time">
  <header>
    <h3 class="grow">Response time</h3>
    <PeriodPicker {period} onchange={(chosen) => (period = chosen)} />
    {#if session.can(device.path, 'configure')}
      <button class="button" onclick={addLimit}><Icon name="alerts" size={13} />Alert when slow</button>
    {/if}
  </header>
  <div class="chart"><Plot variables={[`${device.path}:${name}`]} {period} onzoom={(range) => (period = range)} /></div>
</section>

<style>
  .card > header {
    flex-wrap: wrap;
    height: auto;
    padding-block: 6px;
  }
  h3 {
    min-width: max-content;
    color: var(--text);
    font-size: 13px;
  }
  .chart {
    display: flex;
    flex-direction: column;
    height: 220px;
  }
</style>
