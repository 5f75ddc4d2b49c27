import type { components } from '../../../clients/typescript/schema';
import { parseDuration } from '../format/time';

export type History = components['schemas']['History'];
export type Range = { from: number; until: number };
type Column = (number | null)[];

/** What is drawn, in milliseconds: a value holds until the next time, and null is a gap. */
export interface Columns {
  times: number[];
  mean: Column;
  min: Column;
  max: Column;
}

/** Turns rollups into steps. Between them the last good value holds; after a gap nothing does. */
export function columnsOf(history: History, { from, until }: Range): Columns {
  const out: Columns = { times: [], mean: [], min: [], max: [] };
  const add = (time: number, mean: number | null, min = mean, max = mean) => {
    out.times.push(time);
    out.mean.push(mean);
    out.min.push(min);
    out.max.push(max);
  };
  const step = parseDuration(history.step ?? '');
  let [end, held] = [from, history.initial ?? null];
  for (const rollup of history.rollups) {
    const time = Date.parse(rollup.time);
    if (time > end) add(end, held);
    add(time, rollup.mean ?? null, rollup.min ?? null, rollup.max ?? null);
    [end, held] = [time + step, rollup.last ?? null];
    // An outage shorter than a period still breaks the line.
    if (rollup.gap) add(time + step / 2, null);
  }
  if (end < until) add(end, held);
  add(Math.max(end, until), out.mean.at(-1) ?? null);
  return out;
}
