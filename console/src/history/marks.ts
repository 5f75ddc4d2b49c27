// When alerts were active on variables, from the transitions in the event logs.
import { api } from '../api/http';
import type { Alert, LogEvent } from '../api/types';
import { join } from '../format/paths';
import { DAY } from '../format/time';
import { iso, type Range } from './period';
import { splitAddress } from './series';

export interface AlertMark {
  id: string;
  severity: string;
  message: string;
  from: number;
  /** Undefined while it is active, and if its end is not known. */
  until?: number;
  active?: boolean;
}

const LIMIT = 500;
const field = (event: LogEvent, name: string) => String(event.fields?.find((f) => f.name === name)?.value ?? '');
const timeOf = (event: LogEvent) => Date.parse(event.time ?? event.committed);

/** `rootOf` gives the path at which the owner of a context is mounted. */
export async function loadMarks(
  addresses: string[],
  range: Range,
  rootOf: (path: string) => string,
  signal: AbortSignal,
): Promise<AlertMark[]> {
  const where = `fields.variable in ${JSON.stringify([...new Set(addresses.map((a) => splitAddress(a)[1]))])}`;
  // The definition is at the owner, or at this node.
  const roots = [...new Set(['/', ...addresses.map((address) => rootOf(splitAddress(address)[0]))])];
  const search = async (name: string) => {
    const pages = roots.map(async (root) => {
      const query = { path: join(root, 'alerts'), name, where, from: iso(range.from - DAY), limit: LIMIT };
      const until = iso(range.until + DAY);
      const { events } = await api('GET', '/search', { query: { ...query, until, newest: true }, signal });
      return events.filter((e) => addresses.includes(`${join(root, field(e, 'subject'))}:${field(e, 'variable')}`));
    });
    return (await Promise.all(pages)).flat();
  };
  const [raised, ...ended] = await Promise.all([
    search('alert_raised'),
    search('alert_cleared'),
    search('alert_withdrawn'),
  ]);
  const cleared = ended.flat();
  return raised.map((event) => {
    const ends = cleared.filter((e) => e.source === event.source && timeOf(e) >= timeOf(event)).map(timeOf);
    const until = ends.length ? Math.min(...ends) : undefined;
    return {
      id: event.source ?? '',
      severity: event.severity,
      message: event.message ?? '',
      from: timeOf(event),
      until,
    };
  });
}

/** Adds what the live list knows better: which alerts are active now. */
export function withOpen(marks: AlertMark[], open: Alert[], addresses: string[]): AlertMark[] {
  const own = open.filter((alert) => addresses.includes(`${alert.path}:${alert.variable}`));
  const current = own.map(({ id, severity, message, active, since, cleared_at }) => {
    const until = !active && cleared_at ? Date.parse(cleared_at) : undefined;
    return { id, severity, message, active, from: Date.parse(since), until };
  });
  return [...marks.filter((mark) => !own.some((alert) => alert.id === mark.id)), ...current];
}
