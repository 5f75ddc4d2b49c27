// The uptime and the outages of one device, from the availability report.
import type { Context } from '../api/types';
import { DAY, SECOND } from '../format/time';
import { run, type Section } from '../views/reports/report';

const RESPONSE_TIMES = new Map([
  ['http', 'latency'],
  ['tcp', 'connect_time'],
  ['ping', 'rtt_avg'],
]);

/** The variable with the response time of a website, a port or a ping. */
export function responseTimeOf({ kind, settings }: Context): string | undefined {
  const listens = settings.some((s) => ['expect', 'expect_pattern', 'read_banner'].includes(s.name) && s.value);
  return kind === 'tcp' && listens ? 'response_time' : RESPONSE_TIMES.get(kind);
}

export interface Outage {
  from: number;
  /** Absent while no recovery has been seen. */
  until?: number;
  down: number;
}

/** Times are in milliseconds. */
export interface Uptime {
  period: number;
  /** The time in which the device is known to have been up or down. */
  observed: number;
  down: number;
  count: number;
  /** The latest of them, newest first. */
  outages: Outage[];
  /** Says which nodes did not answer. */
  missing: string[];
}

const rowsOf = (table?: Section) =>
  table?.rows.map((row) => Object.fromEntries(table.columns.map(({ name }, i) => [name, row.values[i]]))) ?? [];
const milliseconds = (seconds: unknown) => Number(seconds ?? 0) * SECOND;

export async function loadUptime(path: string, days: number, signal: AbortSignal): Promise<Uptime> {
  const report = await run({ type: 'availability', paths: path, period: `${days}d`, outages: 'true' }, signal);
  const [total] = rowsOf(report.tables[0]);
  return {
    period: days * DAY,
    observed: milliseconds(total?.up) + milliseconds(total?.down),
    down: milliseconds(total?.down),
    count: Number(total?.outages ?? 0),
    outages: rowsOf(report.tables[1]).map(({ from, until, down }) => ({
      from: Date.parse(String(from)),
      until: until ? Date.parse(String(until)) : undefined,
      down: milliseconds(down),
    })),
    missing: report.missing ?? [],
  };
}

/** Rounded down, so that only a device without downtime has 100. */
export const percentUp = ({ observed, down }: Pick<Uptime, 'observed' | 'down'>) =>
  Math.floor((1 - down / observed) * 10_000) / 100;
