import { api } from '../../api/http';
import type { EventCounts } from '../../api/types';
import { parseDuration } from '../../format/time';
import type { Filter } from './query';

export interface Range {
  from: number;
  until: number;
}

export interface Histogram extends Range {
  step: number;
  counts: EventCounts;
}

const STEPS = '1s 2s 5s 10s 30s 1m 5m 15m 30m 1h 3h 6h 12h 24h 168h'.split(' ');

export const iso = (time: number) => new Date(time).toISOString();

export const count = (query: Filter & Record<string, string | number | undefined>, signal: AbortSignal) =>
  api('GET', '/count', { query, signal });

/** Counts events by severity in at most `bars` steps of a round length. */
export async function histogram(filter: Filter, range: Range, bars: number, signal: AbortSignal): Promise<Histogram> {
  const every = STEPS.find((step) => (range.until - range.from) / parseDuration(step) <= bars) ?? '720h';
  const step = parseDuration(every);
  const counts = await count(
    { ...filter, from: iso(range.from), until: iso(range.until), by: 'severity', every },
    signal,
  );
  return { from: Math.floor(range.from / step) * step, until: Math.ceil(range.until / step) * step, step, counts };
}
