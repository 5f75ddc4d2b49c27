// A limit on one variable, and what it would have raised according to its node's own replay.
import { Problem } from '../api/http';
import { ask, describe, find, records } from '../api/tree';
import { withoutCommands } from '../format/hints';
import { join } from '../format/paths';
import { durationOf } from '../format/time';
import type { AlertMark } from '../history/marks';
import { iso, type Range } from '../history/period';
import { splitAddress } from '../history/series';
import { relativeTo, treeOf } from './paths';

/** As typed, for the node to parse. An empty text is not set. */
export type Limit = Record<'warning' | 'critical' | 'hysteresis' | 'delay', string> & {
  below: boolean; /** A condition that selects the samples to judge. */
  when?: string;
  /** How long the value may fail to arrive. */
  missing?: string;
};

const scaled = (unit: string, factor: number, prefixes: string[]) =>
  prefixes.map((prefix, i): [string, number] => [prefix + unit, factor ** i]);
const DECIMAL = ['', 'k', 'M', 'G', 'T'];
const BINARY = ['', 'Ki', 'Mi', 'Gi', 'Ti'];

/** The units in which the console shows one quantity, with their sizes. */
const QUANTITIES = [
  new Map(Object.entries({ ns: 1e-9, µs: 1e-6, us: 1e-6, ms: 1e-3, s: 1, min: 60, h: 3600, d: 86_400 })),
  ...['B', 'B/s'].map((unit) => new Map([...scaled(unit, 1000, DECIMAL), ...scaled(unit, 1024, BINARY)])),
  ...['bit/s', 'W', 'Wh', 'Hz'].map((unit) => new Map(scaled(unit, 1000, DECIMAL))),
];

/** A text like "500 ms" as a plain number of a unit. Any other text stays, for the node to judge. */
function plain(text: string, unit: string): string {
  const [, number, typed = ''] = /^(-?\d*\.?\d+)\s*([^\d\s]+)$/.exec(text.trim()) ?? [];
  if (!number) return text;
  if (typed === unit) return String(Number(number));

  const sizes = QUANTITIES.find((quantity) => quantity.has(unit));
  const from = sizes?.get(typed === 'm' ? 'min' : typed);
  const to = sizes?.get(unit);
  return from && to ? String(Number(((Number(number) * from) / to).toPrecision(14))) : text;
}

/** A limit with plain numbers, which is what a chart and a replay need. */
export const inUnit = (limit: Limit, unit: string): Limit => ({
  ...limit,
  warning: plain(limit.warning, unit),
  critical: plain(limit.critical, unit),
  hysteresis: plain(limit.hysteresis, unit),
  delay: durationOf(limit.delay),
  missing: durationOf(limit.missing ?? ''),
});

/** The settings of an alert definition that has this limit. */
export function settingsOf(limit: Limit): Record<string, string> {
  const { warning, critical, hysteresis, delay, below, missing = '' } = limit;
  const direction = below ? 'below' : '';
  const all = { warning_at: warning, critical_at: critical, hysteresis, delay, direction, missing_for: missing };
  return Object.fromEntries(Object.entries(all).flatMap(([name, text]) => (text.trim() ? [[name, text.trim()]] : [])));
}

export interface Replay {
  /** One for each alert. */
  alerts: AlertMark[];
  /** The times in which one was critical. */
  critical: AlertMark[];
  notes: string[];
}

/**
 * Only a stored definition can be replayed, so this borrows the built-in one of checks, which every
 * node and tenant has, and replaces its settings for the run. `site` is the root of either.
 */
export async function replay(site: string, address: string, limit: Limit, range: Range, signal: AbortSignal) {
  const [path, name] = splitAddress(address);
  const watch = `${relativeTo(treeOf(site), path)}:${name}`;
  const unread = [limit.warning, limit.critical].find((text) => Number.isNaN(Number(text)));
  if (unread) throw new Problem({ kind: 'invalid', detail: `“${unread}” is not a number in the unit of this value` });

  const notes = new Set<string>();
  const run = async (limit: Limit): Promise<AlertMark[]> => {
    const settings = {
      builtin: '',
      when: limit.when?.replaceAll('\n', ' ') ?? '',
      flap_count: '0',
      watch,
      ...settingsOf(limit),
    };
    const changes = Object.entries(settings).map((pair) => pair.join('='));
    const texts = { from: iso(range.from), changes: changes.join('\n') };
    const results = await ask(`${join(site, 'alerts/checks')}:test`, texts, signal);
    for (const note of String(results.notes ?? '').split('\n'))
      if (note) notes.add(withoutCommands(note).replace('set missing_for', 'fill in “No data for”'));
    const severity = limit.warning.trim() ? 'warning' : 'critical';
    return records(results.alerts).map(({ raised = '', cleared, value }) => ({
      id: `${severity} ${raised}`,
      severity,
      message: `Would have been raised at ${value}`,
      from: Date.parse(raised),
      until: cleared ? Date.parse(cleared) : undefined,
      active: !cleared,
    }));
  };
  const alerts = await run(limit);
  const critical = !limit.critical.trim() ? [] : limit.warning.trim() ? await run({ ...limit, warning: '' }) : alerts;
  return { alerts, critical, notes: [...notes] } satisfies Replay;
}

const chosen = (duration: string) => (duration === '0s' ? '' : duration);

/** The plain limits on `watch`, and its alerts for a frozen value, among the definitions that have `stem` in their names. */
export async function savedLimits(site: string, stem: string, watch: string, signal: AbortSignal) {
  const { children } = await find({ path: join(site, 'alerts'), kind: 'alert', text: stem, limit: 20 }, signal);
  const definitions = await Promise.all(children.map(({ path }) => describe(path, signal)));
  return definitions.flatMap(({ path, revision, settings }) => {
    const text = (name: string) => String(settings.find((s) => s.name === name)?.value ?? '');
    const limit: Limit = {
      warning: text('warning_at'),
      critical: text('critical_at'),
      hysteresis: text('hysteresis'),
      delay: text('delay'),
      below: text('direction') === 'below',
      missing: chosen(text('missing_for')),
    };
    const isPlain = text('watch') === watch && !text('when') && text('enabled') !== 'false';
    return isPlain ? [{ path, revision, limit, unchanged: chosen(text('unchanged_for')) }] : [];
  });
}
