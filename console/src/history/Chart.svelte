<!-- A picture of series on a canvas, with their values at the pointer. Dragging zooms. -->
<script lang="ts">
  import { MediaQuery } from 'svelte/reactivity';
  import { exact } from '../format/time';
  import { toneOf } from '../format/tones';
  import { preferences } from '../state/preferences.svelte';
  import Mark from '../ui/Mark.svelte';
  import type { draw as Draw, Picture } from './draw';
  import { formatted } from './names';
  import type { Range } from './period';
  import Swatch from './Swatch.svelte';

  interface Props {
    picture: Picture;
    label: string;
    draw: typeof Draw;
    onzoom: (range: Range) => void;
  }
  let { picture, label, draw, onzoom }: Props = $props();

  const ROWS = 10;
  const dark = new MediaQuery('prefers-color-scheme: dark');
  let width = $state(0);
  let height = $state(0);
  let pointer = $state.raw<{ index: number; left: number }>();
  /** New data waits for the end of a drag, which a new canvas would cancel. */
  let dragged = $state.raw<Picture>();
  const shown = $derived(dragged ?? picture);
  let cursor: { left: number; top: number } | undefined;

  function canvas(into: HTMLElement) {
    if (!width || !height) return;
    void dark.current;
    document.documentElement.dataset.theme = preferences.theme; // its own effect may run later
    const plot = draw(into, { width, height }, shown, {
      zoom: (range) => onzoom(range),
      point: (at) => (pointer = at),
    });
    const before = cursor;
    if (before && before.left >= 0) queueMicrotask(() => plot.root.isConnected && plot.setCursor(before));
    return () => {
      cursor = { left: plot.cursor.left ?? -1, top: plot.cursor.top ?? -1 };
      plot.destroy();
    };
  }

  const tip = $derived.by(() => {
    const { index = -1, left = 0 } = pointer ?? {};
    const { grid, lines, marks } = shown;
    const time = grid.times[index];
    if (time === undefined) return;
    const rows = lines.map((line) => ({ line, value: line.values[index] ?? null }));
    if (rows.length > ROWS) rows.sort((a, b) => (b.value ?? -Infinity) - (a.value ?? -Infinity));
    const during = marks.filter(
      (m) => m.from < time + 2 * grid.step && (m.until ?? (m.active ? Infinity : m.from)) >= time - grid.step,
    );
    return { index, time, left, rows, during };
  });
</script>

<svelte:window onclickcapture={() => (dragged = undefined)} onpointercancel={() => (dragged = undefined)} />

<div class="chart" bind:clientWidth={width} bind:clientHeight={height}>
  <div class="canvas" role="img" aria-label={label} onpointerdown={() => (dragged = picture)} {@attach canvas}></div>
  {#if tip}
    <div class={['tip small', { flipped: tip.left > width / 2 }]} style:left="{tip.left}px" role="tooltip">
      <p class="muted number">{exact(tip.time)}</p>
      {#each tip.rows.slice(0, ROWS) as { line, value }, i (i)}
        {const [min, max] = $derived([line.min?.[tip.index], line.max?.[tip.index]])}
        <p class="row">
          <Swatch {line} /><span class="grow clip soft">{line.name}</span>
          <strong class="number">{value === null ? 'No good value' : formatted(value, line.unit)}</strong>
        </p>
        {#if tip.rows.length === 1 && min !== max && line.unit !== 'bool'}
          <p class="muted number">{formatted(min, line.unit)} to {formatted(max, line.unit)}</p>
        {/if}
      {/each}
      {#if tip.rows.length > ROWS}<p class="muted">and {tip.rows.length - ROWS} lower ones</p>{/if}
      {#each tip.during.slice(0, 3) as mark, i (i)}
        <p class="row toned" data-tone={toneOf(mark.severity)}>
          <Mark tone={toneOf(mark.severity)} label={mark.severity} size={10} /><span class="clip">{mark.message}</span>
        </p>
      {/each}
    </div>
  {/if}
</div>

<style>
  .chart {
    position: relative;
    flex: 1;
    min-height: 48px;
  }
  .canvas {
    position: absolute;
    inset: 0;
    overflow: hidden;
  }
  .canvas :global(.u-over) {
    cursor: crosshair;
  }
  .canvas :global(.u-select) {
    background: var(--accent);
    opacity: 0.15;
  }
  .canvas :global(.u-cursor-x) {
    border-right: 1px solid var(--neutral);
  }
  .tip {
    position: absolute;
    top: 8px;
    z-index: 3;
    display: grid;
    gap: 4px;
    width: max-content;
    max-width: min(340px, 48%);
    padding: 8px 10px;
    border: 1px solid var(--line-strong);
    border-radius: var(--radius);
    background: var(--raised);
    box-shadow: var(--shadow);
    pointer-events: none;
    translate: 12px;
  }
  .tip.flipped {
    translate: calc(-100% - 12px);
  }
  .tip .muted {
    white-space: normal;
  }
</style>
