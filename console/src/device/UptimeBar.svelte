<!-- The last 24 hours of a device, with a mark for each hour. -->
<script lang="ts">
  import { api } from '../api/http';
  import { Resource } from '../api/resource.svelte';
  import { duration, MINUTE } from '../format/time';
  import { DAY_LENGTH, hoursOf, verdictOf } from './hours';
  import { percentUp } from './uptime';

  /** The bar follows a change of the device's `status`. */
  let { path, status }: { path: string; status?: string } = $props();

  /** This delay avoids requests for rows that only scroll past, and gives a new state time to be recorded. */
  const PAUSE = 1000;

  const device = $derived(path);
  const latest = $derived(status);
  const loaded = new Resource(async (signal) => {
    const address = `${device}:state`;
    void latest;
    await new Promise((resolve) => setTimeout(resolve, PAUSE));
    const until = Date.now();
    const query = { from: new Date(until - DAY_LENGTH).toISOString(), until: new Date(until).toISOString() };
    const { previous, samples, recording, missing, next } = await api('GET', '/history/{address}', {
      at: address,
      query,
      signal,
    });
    return hoursOf(previous ? [previous, ...samples] : samples, until, recording && !missing.length && !next);
  }, MINUTE);

  const hours = $derived((!loaded.problem && loaded.value) || hoursOf([], 0, false));
  const down = $derived(hours.reduce((sum, hour) => sum + hour.down, 0));
  const observed = $derived(hours.reduce((sum, hour) => sum + hour.up, down));
  const text = $derived(
    observed
      ? `Up for ${percentUp({ observed, down })} % of the ${duration(observed)} observed in the last 24 hours`
      : 'The uptime of the last 24 hours is not known',
  );
</script>

<span role="img" aria-label={text} title={text}>
  {#each hours as hour, i (i)}<i class={verdictOf(hour)} data-tone={hour.down ? 'critical' : undefined}></i>{/each}
</span>

<style>
  span {
    display: flex;
    flex: none;
    align-self: center;
    gap: 2px;
    align-items: end;
    height: 14px;
  }
  i {
    width: 3px;
    height: 10px;
    border-radius: 1px;
    background: var(--text-3);
  }
  .partly {
    height: 6px;
  }
  .unknown {
    height: 3px;
    background: var(--line-strong);
  }
  .down {
    height: 14px;
    background: var(--tone);
  }
</style>
