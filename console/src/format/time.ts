export const SECOND = 1000;
export const MINUTE = 60 * SECOND;
export const HOUR = 60 * MINUTE;
export const DAY = 24 * HOUR;

const UNITS: Record<string, number> = { ns: 1e-6, µs: 1e-3, us: 1e-3, ms: 1, s: SECOND, m: MINUTE, h: HOUR, d: DAY };

/** Milliseconds of a duration such as "1h30m" or "-1.5ms". */
export function parseDuration(text: string): number {
  let ms = 0;
  for (const [, amount, unit] of text.matchAll(/([\d.]+)(ns|µs|us|ms|s|m|h|d)/g))
    ms += Number(amount) * (UNITS[unit ?? ''] ?? 0);
  return text.startsWith('-') ? -ms : ms;
}

/** A duration in its two largest units: "1.7 ms", "45 s", "3 h 20 min". */
export function duration(ms: number): string {
  if (ms < 0) return `−${duration(-ms)}`;
  const short = (n: number) => String(Number(n.toPrecision(n < 10 ? 2 : 3)));
  if (ms === 0) return '0 s';
  if (ms < 1) return `${short(ms * 1000)} µs`;
  if (ms < SECOND) return `${short(ms)} ms`;
  if (ms < MINUTE) return `${short(ms / SECOND)} s`;
  const [big, bigName, small, smallName] =
    ms < HOUR ? [MINUTE, 'min', SECOND, 's'] : ms < DAY ? [HOUR, 'h', MINUTE, 'min'] : [DAY, 'd', HOUR, 'h'];
  const rest = Math.floor((ms % big) / small);
  return `${Math.floor(ms / big)} ${bigName}${rest ? ` ${rest} ${smallName}` : ''}`;
}

/** An age in its largest unit: "12 s", "4 min", "3 d". */
export function age(ms: number): string {
  if (ms < MINUTE) return `${Math.max(0, Math.floor(ms / SECOND))} s`;
  if (ms < HOUR) return `${Math.floor(ms / MINUTE)} min`;
  return ms < 2 * DAY ? `${Math.floor(ms / HOUR)} h` : `${Math.floor(ms / DAY)} d`;
}

export function relative(time: number, now: number): string {
  if (Math.abs(now - time) < 2 * SECOND) return 'now';
  return time < now ? `${age(now - time)} ago` : `in ${age(time - now)}`;
}

function formatter(options: Intl.DateTimeFormatOptions) {
  const format = new Intl.DateTimeFormat(undefined, { hourCycle: 'h23', ...options });
  return (time: number | string) => format.format(new Date(time));
}

export const exact = formatter({ dateStyle: 'medium', timeStyle: 'long' });
export const timeOfDay = formatter({ timeStyle: 'medium' });
export const hourAndMinute = formatter({ timeStyle: 'short' });
export const monthAndDay = formatter({ month: 'short', day: 'numeric' });
