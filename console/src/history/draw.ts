// The canvas of a chart. It is loaded on demand, because uPlot is a fifth of the console.
import uPlot from 'uplot';
import 'uplot/dist/uPlot.min.css';
import { timeTicks } from '../format/time';
import { toneOf } from '../format/tones';
import type { AlertMark } from './marks';
import { isDotted, colourOf } from './names';
import type { Grid, Range } from './period';
import type { Series } from './series';
import { tickSteps, tickTexts } from './ticks';

export interface Line extends Series {
  name: string;
  /** Chooses colour and pattern. A series shares them with its time-shifted copy for comparison. */
  style: number;
  /** When the disk will be full, if the series is a disk's usage. */
  fullAt?: number;
}

export interface Limits {
  min?: number;
  max?: number;
  warning?: number;
  critical?: number;
}

export interface Picture {
  grid: Grid;
  lines: Line[];
  marks: AlertMark[];
  limits: Limits;
}

export interface Handlers {
  zoom: (range: Range) => void;
  /** The step under the pointer, and the pointer's place in the chart. */
  point: (at?: { index: number; left: number }) => void;
}

/** A canvas cannot resolve the tokens, which depend on the theme. */
function palette(element: HTMLElement) {
  const known = new Map<string, string>();
  return (token: string, alpha = 1) => {
    if (!known.has(token)) {
      element.style.color = `var(${token}, var(--neutral))`;
      known.set(token, /\d+, \d+, \d+/.exec(getComputedStyle(element).color)?.[0] ?? '128, 128, 128');
      element.style.color = '';
    }
    return `rgba(${known.get(token)}, ${alpha})`;
  };
}
type Palette = ReturnType<typeof palette>;

function scaleOf(unit: string, { min, max, warning, critical }: Limits): uPlot.Scale {
  if (unit === 'bool') return { range: [-0.1, 1.1] };
  const shown = [min, max, warning, critical].filter((limit) => limit !== undefined);
  return {
    range: (_, low: number | null, high: number | null) => {
      if (low === null || high === null) return [min ?? 0, max ?? (min ?? 0) + 1];
      // Limits widen the scale, but never cut off a value.
      [low, high] = [Math.min(low, ...shown), Math.max(high, ...shown)];
      const [bottom, top] = uPlot.rangeNum(low, high, 0.1, true);
      return [low === min ? min : bottom, high === max ? max : top];
    },
  };
}

/** Draws what lies behind the lines: gaps, alerts, the band from minimum to maximum, and limits. */
function backdrop(plot: uPlot, { grid, lines, marks, limits }: Picture, colour: Palette, zoom: number) {
  const { ctx, bbox } = plot;
  const pixel = uPlot.pxRatio * zoom;
  const x = (time: number) => plot.valToPos(time, 'x', true);
  const present = lines.filter((line) => !line.shift);
  const [first] = present;
  ctx.save();
  ctx.beginPath();
  ctx.rect(bbox.left, bbox.top, bbox.width, bbox.height);
  ctx.clip();

  for (const mark of marks) {
    const token = `--${toneOf(mark.severity)}-mark`;
    const left = x(mark.from);
    const width = Math.max(x(mark.until ?? (mark.active ? grid.until : mark.from)) - left, 3 * pixel);
    const start = Math.min(left, mark.from <= grid.until ? bbox.left + bbox.width - 3 * pixel : left);
    ctx.fillStyle = colour(token, 0.13);
    ctx.fillRect(start, bbox.top, width, bbox.height);
    ctx.fillStyle = colour(token);
    ctx.fillRect(start, bbox.top, width, 3 * pixel);
  }

  for (const { min, max, unit, style } of present.length <= 3 ? present : []) {
    if (!min || !max || unit === 'bool') continue;
    const y = (value: number) => plot.valToPos(value, `y${unit}`, true);
    const band = new Path2D();
    const width = x(grid.step) - x(0);
    grid.times.forEach((time, i) => {
      const [low, high] = [min[i] ?? 0, max[i] ?? 0];
      if (high > low) band.rect(x(time) - width / 2, y(high), width, y(low) - y(high));
    });
    ctx.fillStyle = colour(colourOf(style), 0.2);
    ctx.fill(band);
  }

  for (const tone of ['warning', 'critical'] as const) {
    const limit = limits[tone];
    if (limit === undefined || !first) continue;
    const y = Math.round(plot.valToPos(limit, `y${first.unit}`, true));
    ctx.fillStyle = colour(`--${tone}-mark`, 0.7);
    for (let left = bbox.left; left < bbox.left + bbox.width; left += 8 * pixel)
      ctx.fillRect(left, y, 4 * pixel, pixel);
  }

  // Hatched to full height where no series has a good value, and along the axis where some have none.
  const [whole, some] = [new Path2D(), new Path2D()];
  grid.times.forEach((time, i) => {
    // A series' first step has a gap by nature, until its first reading.
    const existing = present.filter(({ begins }) => !begins || i > begins);
    const absent = existing.filter((line) => line.values[i] === null || line.breaks?.includes(i));
    const [left, width] = [x(time), x(grid.times[i + 1] ?? time + grid.step) - x(time)];
    if (absent.length && absent.length === existing.length) whole.rect(left, bbox.top, width, bbox.height);
    else if (absent.some((line) => line.breaks)) some.rect(left, bbox.top + bbox.height - 3 * pixel, width, 3 * pixel);
  });
  ctx.fillStyle = colour('--unknown-mark', 0.7);
  ctx.fill(some);
  ctx.fillStyle = colour('--unknown-mark', 0.05);
  ctx.fill(whole);
  ctx.clip(whole);
  ctx.beginPath();
  for (let left = bbox.left - bbox.height; left < bbox.left + bbox.width; left += 9 * pixel) {
    ctx.moveTo(left, bbox.top + bbox.height);
    ctx.lineTo(left + bbox.height, bbox.top);
  }
  [ctx.strokeStyle, ctx.lineWidth] = [colour('--unknown-mark', 0.2), 1.5 * pixel];
  ctx.setLineDash([]);
  ctx.stroke();
  ctx.restore();
}

/** Continues the line of each disk to where it is full. */
function forecasts(plot: uPlot, { grid, lines }: Picture, colour: Palette, zoom: number) {
  const { ctx, bbox } = plot;
  const pixel = uPlot.pxRatio * zoom;
  ctx.save();
  ctx.beginPath();
  ctx.rect(bbox.left, bbox.top - pixel, bbox.width, bbox.height);
  ctx.clip();
  ctx.setLineDash([2 * pixel, 4 * pixel]);
  ctx.lineWidth = 2 * pixel;
  for (const { fullAt, values, unit, style } of lines) {
    const level = values.findLast((value) => value !== null);
    if (fullAt === undefined || level === undefined) continue;
    ctx.beginPath();
    ctx.moveTo(plot.valToPos(grid.until, 'x', true), plot.valToPos(level, `y${unit}`, true));
    ctx.lineTo(plot.valToPos(fullAt, 'x', true), plot.valToPos(100, `y${unit}`, true));
    ctx.strokeStyle = colour(colourOf(style));
    ctx.stroke();
  }
  ctx.restore();
}

function seriesOf(line: Line, { grid, lines }: Picture, colour: Palette, zoom: number): uPlot.Series {
  const token = colourOf(line.style);
  const lone = line.values.flatMap((value, i, all) =>
    value !== null && (all[i - 1] ?? null) === null && (all[i + 1] ?? null) === null ? [i] : [],
  );
  const fade = (plot: uPlot) => {
    const gradient = plot.ctx.createLinearGradient(0, plot.bbox.top, 0, plot.bbox.top + plot.bbox.height);
    gradient.addColorStop(0, colour(token, 0.16));
    gradient.addColorStop(1, colour(token, 0));
    return gradient;
  };
  return {
    scale: `y${line.unit}`,
    stroke: colour(token, line.shift ? 0.55 : 1),
    width: (line.shift ? 1 : 1.5) * zoom,
    dash: (line.shift ? [5, 4] : isDotted(line.style) ? [2, 2] : []).map((n) => n * uPlot.pxRatio * zoom),
    fill: lines.length === 1 ? fade : undefined,
    fillTo: (plot) => plot.scales[`y${line.unit}`]?.min ?? 0,
    paths: line.unit === 'bool' ? uPlot.paths.stepped?.({ align: 1 }) : uPlot.paths.linear?.(),
    points: { show: false, filter: lone.length ? lone : null, size: 4, fill: colour(token) },
    // An outage shorter than a step still breaks the line.
    gaps: (plot, _series, _from, _to, gaps) => {
      const x = (i: number) => Math.round(plot.valToPos((grid.times[0] ?? 0) + i * grid.step, 'x', true));
      const breaks = line.breaks?.map((i): [number, number] => [x(i), x(i + 1)]) ?? [];
      const joined: [number, number][] = [];
      for (const [from, to] of [...gaps, ...breaks].sort((a, b) => a[0] - b[0])) {
        const last = joined.at(-1);
        if (last && from <= last[1]) last[1] = Math.max(last[1], to);
        else joined.push([from, to]);
      }
      return joined;
    },
  };
}

export function draw(into: HTMLElement, size: { width: number; height: number }, picture: Picture, on: Handlers) {
  const { grid, lines, limits } = picture;
  const colour = palette(into);
  // Wall mode enlarges the page. The canvas is drawn larger instead, or it would be blurred.
  const zoom = into.parentElement?.currentCSSZoom ?? 1;
  into.style.zoom = String(1 / zoom);
  const units = [...new Set(lines.map((line) => line.unit))];
  const axis = {
    stroke: colour('--text-3'),
    font: `${Math.round(11 * zoom)}px 'Inter', system-ui, sans-serif`,
    grid: { stroke: colour('--line'), width: 1 },
    ticks: { show: false },
    gap: 6 * zoom,
  };
  const axes = units.slice(0, 2).map((unit, i): uPlot.Axis => ({
    ...axis,
    scale: `y${unit}`,
    side: i ? 1 : 3,
    grid: { ...axis.grid, show: i === 0 },
    space: 36 * zoom,
    splits: unit === 'bool' ? [0, 1] : undefined,
    ...(tickSteps(unit) && { incrs: tickSteps(unit) }),
    values: (_, values) => tickTexts(values, unit),
    size: (_, texts: string[] | null) => zoom * (20 + 6.4 * Math.max(3, ...(texts ?? []).map((text) => text.length))),
  }));
  // The forecast gets at most as much width as the past.
  const ahead = lines.flatMap(({ fullAt }) => (fullAt === undefined ? [] : [fullAt - grid.until]));
  const until = grid.until + Math.min(grid.until - grid.from, 1.05 * Math.max(0, ...ahead));
  const limitsOf = (unit: string, i: number) => (ahead.length && unit === '%' ? { max: 100 } : i ? {} : limits);
  const scales = Object.fromEntries(units.map((unit, i) => [`y${unit}`, scaleOf(unit, limitsOf(unit, i))]));
  // Computed here and not when uPlot asks, so that the caller's effect follows the time zone.
  const ticks = timeTicks(grid.from, until, Math.max(2, (size.width - 80) / 76));
  const timeAxis = { splits: () => ticks.map(({ time }) => time), values: () => ticks.map(({ text }) => text) };
  const plot: uPlot = new uPlot(
    {
      width: size.width * zoom,
      height: size.height * zoom,
      ms: 1,
      padding: [10 * zoom, units.length > 1 ? 0 : 16 * zoom, 0, 0],
      scales: { x: { range: [grid.from, until] }, ...scales },
      axes: [{ ...axis, ...timeAxis, space: 1, size: 28 * zoom, grid: { show: false } }, ...axes],
      series: [{}, ...lines.map((line) => seriesOf(line, picture, colour, zoom))],
      legend: { show: false },
      cursor: { y: false, points: { size: 6 }, drag: { setScale: false }, bind: { dblclick: () => null } },
      hooks: {
        drawAxes: [(plot) => backdrop(plot, picture, colour, zoom)],
        draw: [(plot) => forecasts(plot, picture, colour, zoom)],
        setCursor: [
          ({ cursor: { idx, left = -1 }, over }) =>
            on.point(
              typeof idx === 'number' && left >= 0 && plot.posToVal(left, 'x') <= grid.until
                ? { index: idx, left: (left + over.offsetLeft) / zoom }
                : undefined,
            ),
        ],
        setSelect: [
          ({ select: { left, width } }) => {
            const time = (position: number) => Math.round(plot.posToVal(position, 'x'));
            if (width > 4) on.zoom({ from: time(left), until: Math.max(time(left + width), time(left) + 1000) });
          },
        ],
      },
    },
    [grid.times, ...lines.map((line) => line.values)],
    into,
  );
  return plot;
}
