// The node's Prometheus HTTP API.
import { send, type Query } from '../api/http';
import { withLocalTimes } from '../format/time';
import { selectorsOf } from './promql';

export type Labels = Record<string, string>;
type Sample = [seconds: number, value: string];

async function get<T>(operation: string, query: Query, signal?: AbortSignal) {
  const response = await send('GET', `prometheus/api/v1/${operation}`, { query, signal });
  const { data, warnings = [] } = (await response.json()) as { data: T; warnings?: string[] };
  const worded = (text: string) => withLocalTimes(text.replace(/^node (\S+) is missing .*/, 'No answer from $1'));
  return { data, warnings: warnings.map(worded) };
}

export const labelNames = async (signal?: AbortSignal) =>
  (await get<string[]>('labels', {}, signal)).data.filter((name) => name !== '__name__');

export const labelValues = async (label: string, match?: string, signal?: AbortSignal) =>
  (await get<string[]>(`label/${encodeURIComponent(label)}/values`, { 'match[]': match, limit: 5000 }, signal)).data;

/** The names of the numeric variables, each with the description of one. Those without come last. */
export async function metrics(signal?: AbortSignal) {
  const { data } = await get<Record<string, { help: string; unit?: string }[]>>('metadata', { limit: 5000 }, signal);
  const all = Object.entries(data).map(([name, [about]]) => ({ name, help: about?.help ?? '', unit: about?.unit }));
  return all.sort((a, b) => Number(!a.help) - Number(!b.help));
}

export async function instant(query: string, signal: AbortSignal) {
  type Data =
    { resultType: 'vector'; result: { metric: Labels; value: Sample }[] } | { resultType: 'scalar'; result: Sample };
  const { data, warnings } = await get<Data>('query', { query }, signal);
  const result = data.resultType === 'vector' ? data.result : [{ metric: {}, value: data.result }];
  return { rows: result.map(({ metric, value }) => ({ labels: metric, value: Number(value[1]) })), warnings };
}

/** Beyond this many series, looking for the ones that a query leaves out would cost too much. */
const CHECKED = 1000;

/** The series that a query selects but that have no good value now. PromQL drops them silently. */
export async function leftOut(query: string, signal: AbortSignal): Promise<Labels[]> {
  const selectors = /\babsent(_over_time)?\s*\(/.test(query) ? [] : selectorsOf(query);
  const parts = selectors.map(async (selector) => {
    const { data } = await get<Labels[]>('series', { 'match[]': selector, limit: CHECKED + 1 }, signal);
    if (data.length > CHECKED) return [];
    const key = (labels: Labels) => `${labels.path}:${labels.__name__}`;
    const present = new Set((await instant(selector, signal)).rows.map((row) => key(row.labels)));
    return data.filter((labels) => !present.has(key(labels)));
  });
  return (await Promise.all(parts)).flat();
}

export async function overRange(query: string, start: number, end: number, step: number, signal: AbortSignal) {
  const range = { query, start: start / 1000, end: end / 1000, step: step / 1000 };
  const { data, warnings } = await get<{ result: { metric: Labels; values: Sample[] }[] }>(
    'query_range',
    range,
    signal,
  );
  return { result: data.result, warnings };
}
