<!-- The mean as steps, the band between minimum and maximum, and gaps shaded. Dragging zooms. -->
<script lang="ts">
  import uPlot from 'uplot';
  import 'uplot/dist/uPlot.min.css';
  import { DAY, exact, hourAndMinute, MINUTE, monthAndDay, timeOfDay } from '../format/time';
  import type { Columns, Range } from './columns';

  interface Props {
    columns: Columns;
    range: Range;
    format: (value: number) => string;
    onzoom: (range: Range) => void;
  }
  let { columns, range, format, onzoom }: Props = $props();
  let width = $state(0);

  function shadeGaps(plot: uPlot, colour: string) {
    const { left, top, width, height } = plot.bbox;
    const x = (time = range.until) => Math.min(Math.max(plot.valToPos(time, 'x', true), left), left + width);
    plot.ctx.fillStyle = colour;
    columns.times.forEach((time, i) => {
      if (columns.mean[i] === null) plot.ctx.fillRect(x(time), top, x(columns.times[i + 1]) - x(time), height);
    });
  }

  function draw(into: HTMLElement) {
    if (!width) return;
    // A canvas cannot resolve the tokens, which depend on the theme.
    const colour = (token: string) => {
      into.style.color = `var(${token})`;
      const resolved = getComputedStyle(into).color;
      into.style.color = '';
      return resolved;
    };
    const axis = {
      stroke: colour('--text-3'),
      font: `11px ${getComputedStyle(into).fontFamily}`,
      grid: { stroke: colour('--line'), width: 1 },
      ticks: { show: false },
    };
    const series = (label: string, stroke: string, width: number): uPlot.Series => ({
      label,
      stroke,
      width,
      paths: uPlot.paths.stepped?.({ align: 1 }),
      points: { show: false },
      value: (_, value: number | null) => (value === null ? '–' : format(value)),
    });
    const tick = (time: number, distance: number) =>
      (distance >= DAY ? monthAndDay : distance >= MINUTE ? hourAndMinute : timeOfDay)(time);
    const [gap, edge] = [colour('--unknown-soft'), colour('--neutral')];
    const plot = new uPlot(
      {
        width,
        height: 300,
        ms: 1,
        scales: { x: { range: [range.from, range.until] } },
        axes: [
          { ...axis, space: 80, size: 30, values: (_, times, _a, _s, apart) => times.map((t) => tick(t, apart)) },
          { ...axis, size: 76, values: (_, values) => values.map(format) },
        ],
        series: [
          { label: 'Time', value: (_, time: number | null) => (time === null ? '–' : exact(time)) },
          series('Max', edge, 0.5),
          series('Min', edge, 0.5),
          series('Mean', colour('--accent'), 1.5),
        ],
        bands: [{ series: [1, 2], fill: colour('--accent-soft') }],
        legend: { markers: { show: false } },
        cursor: { y: false, points: { show: false }, drag: { setScale: false } },
        hooks: {
          drawClear: [(plot) => shadeGaps(plot, gap)],
          setSelect: [
            (plot) => {
              const { left, width } = plot.select;
              if (width > 4) onzoom({ from: plot.posToVal(left, 'x'), until: plot.posToVal(left + width, 'x') });
            },
          ],
        },
      },
      [columns.times, columns.max, columns.min, columns.mean],
      into,
    );
    return () => plot.destroy();
  }
</script>

<div bind:clientWidth={width} {@attach draw}></div>

<style>
  div {
    min-height: 330px;
    overflow: hidden;
  }
  div :global(.uplot),
  div :global(.u-legend) {
    font-family: inherit;
    font-size: 12px;
  }
  div :global(.u-select) {
    background: var(--scrim);
    opacity: 0.4;
  }
</style>
