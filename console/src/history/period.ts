// The time that a chart covers, and how it is cut into steps.
import { DAY, HOUR, MINUTE, parseDuration, SECOND } from '../format/time';
import type { Params } from '../state/route.svelte';

export type Range = { from: number; until: number };

/** A number is so many milliseconds up to now, and moves on with the clock. */
export type Period = number | Range;

const STEPS = [
  ...[10, 20, 50, 100, 200, 500],
  ...[1, 2, 5, 10, 15, 30].map((n) => n * SECOND),
  ...[1, 2, 5, 10, 15, 30].map((n) => n * MINUTE),
  ...[1, 2, 3, 6, 12].map((n) => n * HOUR),
];

export const rangeOf = (period: Period, now: number): Range =>
  typeof period === 'number' ? { from: now - period, until: now } : period;

export const lengthOf = (period: Period) => (typeof period === 'number' ? period : period.until - period.from);

export interface Grid extends Range {
  step: number;
  /** Multiples of the step, as the node's rollups are, so that a refresh does not reshape the curve. */
  times: number[];
}

/** With `ending`, the last time is the end of the range, so that a query's curve reaches the present. */
export function gridOf({ from, until }: Range, points: number, ending = false): Grid {
  const shortest = (until - from) / points;
  const step = STEPS.find((one) => one >= shortest) ?? Math.ceil(shortest / DAY) * DAY;
  const times = [];
  for (let time = Math.floor(from / step) * step; time < until; time += step) times.push(time);
  return { from, until, step, times: ending ? [...times, until] : times };
}

/** Reloading more often than the chart gains a point only loads the nodes. */
export const refreshOf = (period: Period) => Math.min(Math.max(lengthOf(period) / 360, 5 * SECOND), MINUTE);

export const iso = (time: number) => new Date(Math.max(0, time)).toISOString();

/** A duration in the form that the API and the URL take. */
export function durationText(ms: number): string {
  const units = { d: DAY, h: HOUR, m: MINUTE, s: SECOND };
  const [name, size] = Object.entries(units).find(([, size]) => ms % size === 0) ?? ['ms', 1];
  return `${ms / size}${name}`;
}

export function periodOf(params: Params, otherwise: number): Period {
  const [from, until] = [Date.parse(params.from ?? ''), Date.parse(params.until ?? '')];
  const last = parseDuration(params.last ?? '');
  return from < until ? { from, until } : last >= SECOND && last <= 3660 * DAY ? last : otherwise;
}

export const paramsOf = (period: Period): Params =>
  typeof period === 'number'
    ? { last: durationText(period), from: undefined, until: undefined }
    : { last: undefined, from: iso(period.from), until: iso(period.until) };
