// The order of names and values in lists and tables.
import { isTable } from '../api/tree';
import { title } from './paths';
import { parseDuration } from './time';
import { toneOf, type Tone } from './tones';

/** What a cell is sorted by. Null, undefined, NaN and the empty text are empty. */
export type Key = string | number | null | undefined;

/** Compares texts with their digits read as numbers: Gi0/2 comes before Gi0/10. */
export const natural = new Intl.Collator('en', { numeric: true }).compare;

export const byTitle = (a: { path: string; label?: string }, b: typeof a) => natural(title(a), title(b));

const isEmpty = (key: Key) => key === null || key === undefined || key === '' || Number.isNaN(key);

function compare(a: Key, b: Key): number {
  if (typeof a === 'number' && typeof b === 'number') return Number(a > b) - Number(a < b);
  return Number(typeof b === 'number') - Number(typeof a === 'number') || natural(String(a), String(b));
}

/** Sorts numbers before texts. In both directions empty keys are last, and equal ones keep their order. */
export function sortBy<T>(rows: T[], by: (row: T) => Key, descending: boolean): T[] {
  return rows
    .map((row) => ({ row, key: by(row) }))
    .sort(({ key: a }, { key: b }) =>
      isEmpty(a) || isEmpty(b) ? Number(isEmpty(a)) - Number(isEmpty(b)) : compare(a, b) * (descending ? -1 : 1),
    )
    .map(({ row }) => row);
}

/** The key of a value of the API. A duration counts in seconds, like a number with the unit s. */
export function valueKey(value: unknown, type?: string): Key {
  if (value === null || value === undefined || value === '') return undefined;
  if (isTable(value)) return value.rows.length;
  if (type === 'int64' || type === 'float64' || typeof value === 'number') return Number(value);
  if (type === 'duration') return parseDuration(String(value)) / 1000;
  if (type === 'time') return Date.parse(String(value));
  return type === 'bytes' ? atob(String(value)).length : String(value);
}

export const readingKey = (reading?: { value?: unknown; type: string }) => valueKey(reading?.value, reading?.type);
export const numberKey = (value: unknown) => valueKey(value, 'float64');
export const timeKey = (value: unknown) => valueKey(value, 'time');

/** The key of a time that is shown as an age: the most recent is the smallest. */
export const ageKey = (value: unknown) => -Number(timeKey(value));

const WORST_FIRST: Tone[] = ['critical', 'error', 'warning', 'unknown', 'notice', 'normal', 'off'];

/** The key of a state or a severity: the worst comes first. */
export const stateKey = (word?: string, tone = toneOf(word ?? '')) => word && `${WORST_FIRST.indexOf(tone)} ${word}`;

/** The key of what Health shows for a context. */
export const healthKey = (c: { stale?: string; status?: string; state?: string }) =>
  c.stale ? stateKey('stale') : stateKey(c.state ?? c.status ?? 'unknown', toneOf(c.status ?? 'unknown'));
