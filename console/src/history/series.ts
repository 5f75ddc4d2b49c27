// Loads what a chart draws: one value per step of its grid, and null where none was good.
import type { components } from '../../../clients/typescript/schema';
import { api, asProblem } from '../api/http';
import type { MissingNode } from '../api/types';
import { parseDuration, withLocalTimes } from '../format/time';
import { capital } from '../format/words';
import { durationText, iso, type Grid } from './period';
import { overRange, type Labels } from './prometheus';

export type History = components['schemas']['History'];
export type Column = (number | null)[];

export interface Series {
  labels: Labels;
  /** `bool` for a boolean, whose values are 0 and 1. */
  unit: string;
  values: Column;
  min?: Column;
  max?: Column;
  /** The steps in which an outage began. It may be shorter than a step. */
  breaks?: number[];
  /** The first step in which it existed. Nothing is missing before that. */
  begins?: number;
  /** The share of each step that had a good value; all of it where absent. */
  weights?: number[];
  /** How much earlier it was, for a series that is drawn for comparison. */
  shift?: number;
  /** How many of its samples are corrections of earlier ones. */
  corrected?: number;
}

export interface Loaded {
  series: Series[];
  /** Why the result is incomplete. */
  warnings: string[];
}

export function splitAddress(address: string): [path: string, name: string] {
  const colon = address.indexOf(':');
  return colon < 0 ? [address, ''] : [address.slice(0, colon), address.slice(colon + 1)];
}

export function absence({ name, reason }: MissingNode): string {
  const why = { timeout: 'it did not answer in time', version: 'its version has no history' }[reason];
  return `No answer from ${name}: ${why ?? 'it cannot be reached'}`;
}

const ROUNDING = 1e-9;

/** Between rollups the last good value holds; after a gap nothing does. */
function columnsOf(history: History, times: number[]) {
  const out = {
    values: [] as Column,
    min: [] as Column,
    max: [] as Column,
    breaks: [] as number[],
    weights: [] as number[],
  };
  const length = parseDuration(history.step ?? '');
  const rollups = history.rollups.map((rollup) => {
    const start = Date.parse(rollup.time);
    return { ...rollup, start, end: rollup.until ? Date.parse(rollup.until) : start + length };
  });
  let next = 0;
  times.forEach((time, i) => {
    while ((rollups[next]?.start ?? Infinity) <= time) next++;
    const latest = rollups[next - 1];
    const current = latest && time < latest.end ? latest : undefined;
    // An owner that does not answer may have changed since the last sample that is known here.
    const unknown = history.missing.length > 0 && next === rollups.length;
    const held = unknown ? null : ((latest ? latest.last : history.initial) ?? null);
    const mean = current ? (current.time_weighted_mean ?? current.mean ?? null) : held;
    // A mean outside the period's samples shows that the value from before held in it too.
    const before = (next > 1 ? rollups[next - 2]?.last : history.initial) ?? mean;
    const [min, max] = current ? [current.min ?? mean, current.max ?? mean] : [held, held];
    out.values.push(mean);
    out.min.push(
      mean !== null && min !== null && mean < min - ROUNDING * Math.abs(min) ? Math.min(before ?? mean, mean) : min,
    );
    out.max.push(
      mean !== null && max !== null && mean > max + ROUNDING * Math.abs(max) ? Math.max(before ?? mean, mean) : max,
    );
    out.weights.push(mean === null ? 0 : (current?.coverage ?? 1));
    if (current?.gap) out.breaks.push(i);
  });
  return out;
}

/** The step in which a variable's history begins. Rollups do not tell that from the end of an earlier outage. */
async function beginning(address: string, history: History, times: number[], signal: AbortSignal): Promise<number> {
  const [start = 0] = times;
  const first = Date.parse(history.rollups[0]?.time ?? '');
  const complete = !history.missing.length && !(Date.parse(history.kept_from ?? '') > start);
  if (!complete || typeof history.initial === 'number' || !(first > start)) return 0;
  const query = { from: iso(start - 1), until: iso(start), limit: 1 };
  const earlier = await api('GET', '/history/{address}', { at: address, query, signal }).catch(() => undefined);
  const mayHaveExisted = !earlier || earlier.previous || earlier.samples_from || earlier.missing.length;
  return mayHaveExisted ? 0 : times.findLastIndex((time) => time <= first);
}

export async function loadVariable(address: string, grid: Grid, shift: number, signal: AbortSignal): Promise<Loaded> {
  const times = grid.times.map((time) => time - shift);
  const query = { from: iso(times[0] ?? 0), until: iso(grid.until - shift), step: durationText(grid.step) };
  const history = await api('GET', '/history/{address}', { at: address, query, signal });
  const [path, name] = splitAddress(address);
  const unit = { duration: 's', bool: 'bool' }[history.type] ?? history.unit ?? '';
  const columns = columnsOf(history, times);
  const warnings = [
    ...history.missing.map(absence),
    ...(history.warnings ?? []).map((text) => `${name}: ${withLocalTimes(text)}`),
  ];
  if (!warnings.length && !history.recording && !shift && columns.values.at(-1) === null)
    warnings.push(`${name} is not being recorded`);
  // A door that was open for a moment must show as open, not as 3 % open.
  const values = unit === 'bool' ? columns.max : columns.values;
  const { corrected = 0 } = history;
  const begins = shift ? 0 : await beginning(address, history, times, signal);
  return {
    series: [{ labels: { path, __name__: name }, unit, shift, corrected, ...columns, values, begins }],
    warnings,
  };
}

/** One variable that fails does not hide the others. */
export async function loadVariables(addresses: string[], grid: Grid, shift: number, signal: AbortSignal) {
  const results = await Promise.allSettled(addresses.map((address) => loadVariable(address, grid, shift, signal)));
  if (results[0]?.status === 'rejected' && results.every((r) => r.status === 'rejected')) throw results[0].reason;
  return merged(
    results.map((r) => (r.status === 'fulfilled' ? r.value : { series: [], warnings: [asProblem(r.reason).message] })),
  );
}

/** The grid must end with the end of its range, which is evaluated by itself. */
export async function loadQuery(query: string, unit: string, grid: Grid, shift: number, signal: AbortSignal) {
  const [start, end] = [(grid.times[0] ?? 0) - shift, grid.until - shift];
  const [steps, last] = await Promise.all([
    overRange(query, start, end - 1, grid.step, signal),
    overRange(query, end, end, grid.step, signal),
  ]);
  const all = new Map<string, Series>();
  for (const answer of [steps, last]) {
    for (const { metric, values: samples } of answer.result) {
      const key = JSON.stringify(metric);
      const series: Series = all.get(key) ?? { labels: metric, unit, shift, values: grid.times.map(() => null) };
      all.set(key, series);
      for (const [seconds, text] of samples) {
        const i = answer === last ? grid.times.length - 1 : Math.round((seconds * 1000 - start) / grid.step);
        if (Number.isFinite(Number(text))) series.values[i] = Number(text);
      }
    }
  }
  const warnings = [...steps.warnings, ...last.warnings];
  // A query does not say why a value is missing. Unless a node did not answer, a series begins at its first value.
  if (!warnings.length) for (const one of all.values()) one.begins = one.values.findIndex((value) => value !== null);
  return { series: [...all.values()], warnings };
}

export const merged = (parts: Loaded[]): Loaded => ({
  series: parts.flatMap((part) => part.series),
  warnings: [...new Set(parts.flatMap((part) => part.warnings))].map(capital),
});

/** The mean is weighted by the time that each step had a good value. `last` is null during a gap. */
export function summary({ values, min = values, max = values, weights }: Series) {
  const good = (column: Column) => column.filter((value) => value !== null);
  const known = good(values);
  if (!known.length) return { min: null, mean: null, max: null, last: null };
  let [area, time] = [0, 0];
  values.forEach((value, i) => {
    const weight = value === null ? 0 : Math.max(weights?.[i] ?? 1, ROUNDING);
    [area, time] = [area + (value ?? 0) * weight, time + weight];
  });
  const mean = area / time;
  return { min: Math.min(...good(min)), mean, max: Math.max(...good(max)), last: values.at(-1) ?? null };
}

/** Whether values of a type make a line. Others have a list of states, or no history. */
export const isCharted = (type: string) => ['int64', 'float64', 'duration', 'bool'].includes(type);
