<!-- The variable of an alert around the time of the alert, with its limits. -->
<script lang="ts">
  import { untrack } from 'svelte';
  import type { Alert, Reading } from '../../api/types';
  import { DAY, HOUR, MINUTE } from '../../format/time';
  import type { Limits } from '../../history/draw';
  import { formatted } from '../../history/names';
  import type { Period } from '../../history/period';
  import Plot from '../../history/Plot.svelte';
  import { isCharted } from '../../history/series';
  import { shownAs } from '../../history/traffic';
  import States from '../../history/States.svelte';
  import { clock } from '../../state/clock.svelte';
  import Mark from '../../ui/Mark.svelte';

  let { alert, reading, closed }: { alert: Alert; reading: Reading; closed: boolean } = $props();

  const SPANS = [15 * MINUTE, HOUR, 6 * HOUR, DAY, 7 * DAY, 30 * DAY];
  const COMPARISON = /^\s*value\s*[<>]=?\s*(-?\d+(?:\.\d+)?(?:e[+-]?\d+)?)\s*$/;

  /** Shows what led up to the alert too. It is chosen once, so that the chart does not jump. */
  const whole = untrack((): Period => {
    const [since, now] = [Date.parse(alert.since), clock.read()];
    const end = closed ? Date.parse(alert.cleared_at ?? alert.updated) : now;
    const margin = Math.max((end - since) / 2, 5 * MINUTE);
    if (end + margin < now) return { from: since - margin, until: end + margin };
    return SPANS.find((span) => span >= now - since + margin) ?? Math.ceil((now - since + margin) / DAY) * DAY;
  });
  let period = $state.raw(whole);
  let unrecorded = $state(false);

  const address = $derived(`${alert.path}:${alert.variable}`);
  const graded = $derived(alert.warning_at !== undefined || alert.critical_at !== undefined);
  const limits = $derived.by((): Limits => {
    if (graded) return { warning: alert.warning_at, critical: alert.critical_at };
    const limit = COMPARISON.exec(alert.limit ?? '')?.[1];
    return limit ? { [['critical', 'error'].includes(alert.severity) ? 'critical' : 'warning']: Number(limit) } : {};
  });
</script>

<figure class="card" aria-label="Chart of the alert" style:display={unrecorded ? 'none' : undefined}>
  {#if isCharted(reading.type)}
    <Plot variables={[address]} {period} {limits} onzoom={(range) => (period = range)} />
    <figcaption class="row wrapping small">
      {#each ['warning', 'critical'] as const as tone (tone)}
        {#if limits[tone] !== undefined}
          {const limit = $derived(shownAs(alert.variable, limits[tone], reading.unit))}
          <span class="row toned" data-tone={tone}>
            <Mark {tone} size={10} />{graded ? { warning: 'Warning at', critical: 'Critical at' }[tone] : 'Limit'}
            {formatted(limit.value, limit.unit ?? '')}
          </span>
        {/if}
      {/each}
      {#if period !== whole}<button class="link" onclick={() => (period = whole)}>Reset zoom</button>{/if}
    </figcaption>
  {:else}<States {address} {period} onunrecorded={() => (unrecorded = true)} />{/if}
</figure>

<style>
  figure {
    flex: none;
    height: 240px;
    margin: 0;
  }
  figcaption {
    flex: none;
    gap: 0 16px;
    padding: 0 16px 8px;
  }
  figcaption .row {
    gap: 5px;
  }
</style>
