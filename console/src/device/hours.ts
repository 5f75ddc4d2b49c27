// A device's last 24 hours, from the history of its state.

const HOUR = 3_600_000;
export const DAY_LENGTH = 24 * HOUR;
/** The states that the availability report counts as down. */
const DOWN = ['no-response', 'failed', 'misconfigured', 'suspended'];

interface Sample {
  time: string;
  value?: unknown;
  quality?: string;
}

/** The milliseconds in which the device is known to have been up, and down. */
export interface Hour {
  up: number;
  down: number;
}

/** Each sample holds until the next one. The last one holds only if it is `current`. */
export function hoursOf(samples: Sample[], until: number, current: boolean): Hour[] {
  const hours = Array.from({ length: 24 }, () => ({ up: 0, down: 0 }));
  for (const [i, { time, value, quality }] of samples.entries()) {
    const next = samples[i + 1];
    const isKnown = quality === 'good' && (value === 'ok' || DOWN.includes(String(value)));
    if (!isKnown || (!next && !current)) continue;

    const [from, to] = [Date.parse(time), next ? Date.parse(next.time) : until];
    for (const [n, hour] of hours.entries()) {
      const start = until - DAY_LENGTH + n * HOUR;
      hour[value === 'ok' ? 'up' : 'down'] += Math.max(0, Math.min(to, start + HOUR) - Math.max(from, start));
    }
  }
  return hours;
}

/** An hour is up only if nearly all of it was observed. */
export function verdictOf({ up, down }: Hour): 'down' | 'up' | 'partly' | 'unknown' {
  if (down) return 'down';
  if (!up) return 'unknown';
  return up > 0.98 * HOUR ? 'up' : 'partly';
}
