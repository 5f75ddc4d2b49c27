<script lang="ts">
  import { quantity } from '../../../format/values';
  import { BITS_PER_BYTE, isTraffic } from '../../../history/traffic';
  import { clamp, type Widget } from '../model';
  import { Values } from '../values.svelte';
  import Figure from './Figure.svelte';
  import Verdict from './Verdict.svelte';

  let { widget }: { widget: Widget } = $props();

  const values = new Values(() => widget);
  const shown = $derived(values.one);
  const [min, max] = $derived([widget.min ?? 0, widget.max ?? 100]);
  const traffic = $derived(!widget.query && isTraffic(shown.labels.__name__, shown.unit));
  const endText = (value: number) => (traffic && value ? quantity(value * BITS_PER_BYTE, 'bit/s') : quantity(value));
  const part = (value: number) => clamp((value - min) / (max - min), 0, 1);

  /** A piece of the half circle, between two fractions of it. */
  function arc(radius: number, from: number, to: number) {
    const point = (at: number) => `${100 - radius * Math.cos(at * Math.PI)} ${100 - radius * Math.sin(at * Math.PI)}`;
    return `M${point(Math.min(from, to))}A${radius} ${radius} 0 0 1 ${point(Math.max(from, to))}`;
  }

  const zones = $derived(
    (['warning', 'critical'] as const).flatMap((tone) => {
      const limit = widget[tone];
      return limit === undefined ? [] : [{ tone, path: arc(97, part(limit), widget.low ? 0 : 1) }];
    }),
  );
</script>

<div class={['gauge', { stale: shown.doubt }]}>
  <div class="dial">
    <svg viewBox="0 0 200 102" aria-hidden="true">
      {#each zones as { tone, path } (tone)}<path class="zone" data-tone={tone} d={path} />{/each}
      <path class="track" d={arc(86, 0, 1)} />
      {#if (!shown.doubt || shown.alarm) && shown.number !== undefined}
        <path class="level" data-tone={shown.alarm?.tone ?? 'normal'} d={arc(86, 0, part(shown.number))} />
      {/if}
    </svg>
    <div class="reading">
      <Verdict of={shown.doubt ? { doubt: shown.doubt } : shown} /><Figure {shown} query={values.query} />
    </div>
    <span class="end min hint number">{endText(min)}</span><span class="end max hint number">{endText(max)}</span>
  </div>
</div>

<style>
  .gauge {
    --size: min(100cqw - 88px, 200cqh - 36px);
    display: grid;
    flex: 1;
    place-items: center;
    padding-bottom: 12px;
  }
  .dial {
    position: relative;
    width: var(--size);
  }
  svg {
    display: block;
    fill: none;
    stroke-width: 12;
  }
  path {
    stroke: var(--tone-mark);
  }
  .track {
    stroke: var(--line);
  }
  .level[data-tone='normal'] {
    stroke: light-dark(#7d8798, #7f8a9e);
  }
  .zone {
    stroke-width: 2.5;
  }
  .reading {
    position: absolute;
    inset: auto 0 -2px;
    display: flex;
    flex-direction: column;
    align-items: center;
    font-size: clamp(16px, var(--size) * 0.15, 64px);
    line-height: 1.25;
  }
  .end {
    position: absolute;
    bottom: 0;
  }
  .min {
    right: calc(100% + 4px);
  }
  .max {
    left: calc(100% + 4px);
  }
  @container (max-width: 220px) {
    .gauge {
      --size: min(100cqw - 24px, 200cqh - 36px);
    }
    .end {
      display: none;
    }
  }
</style>
