export const SECOND = 1000;
export const MINUTE = 60 * SECOND;
export const HOUR = 60 * MINUTE;
export const DAY = 24 * HOUR;

const UNITS: Record<string, number> = {
  ns: 1e-6,
  µs: 1e-3,
  us: 1e-3,
  ms: 1,
  s: SECOND,
  m: MINUTE,
  h: HOUR,
  d: DAY,
  w: 7 * DAY,
};

/** Milliseconds of a duration such as "1h30m" or "-1.5ms". */
export function parseDuration(text: string): number {
  let ms = 0;
  for (const [, amount, unit] of text.matchAll(/([\d.]+)(ns|µs|us|ms|s|m|h|d|w)/g))
    ms += Number(amount) * (UNITS[unit ?? ''] ?? 0);
  return text.startsWith('-') ? -ms : ms;
}

const UNIT_WORDS =
  /([\d.]+)\s*(ms|s(?:ec(?:ond)?s?)?|m(?:in(?:ute)?s?)?|h(?:ours?|rs?)?|d(?:ays?)?|w(?:eeks?)?)(?![a-z])[\s,]*(?:and\s+)?/gi;

/** A duration as people write it, such as "4 hours", in the form that a node reads. Any other text stays. */
export function durationOf(typed: string): string {
  return typed.trim().replace(UNIT_WORDS, (_, amount: string, word: string) => {
    const unit = word.toLowerCase() === 'ms' ? 'ms' : word.charAt(0).toLowerCase();
    const hours = { d: 24, w: 168 }[unit];
    return hours ? `${Number(amount) * hours}h` : amount + unit;
  });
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

/** The name of the time zone to show times in. Undefined is the browser's. */
let zoneOf: () => string | undefined = () => undefined;

/** Makes all functions below use a time zone. If `name` reads state, what calls them follows that state. */
export function followZone(name: () => string | undefined): void {
  zoneOf = name;
}

/** The name of a time zone in its proper case, or undefined if the browser does not know it. */
export function knownZone(name: unknown): string | undefined {
  if (!name || typeof name !== 'string') return undefined;
  try {
    const known = new Intl.DateTimeFormat('en', { timeZone: name }).resolvedOptions().timeZone;
    return known.toLowerCase() === name.toLowerCase() ? known : name; // browsers turn Asia/Kolkata into Asia/Calcutta
  } catch {
    return undefined;
  }
}

/** Makes a format once for each zone, which is slow. */
function formats(options: Intl.DateTimeFormatOptions, locale?: string) {
  const made = new Map<string | undefined, Intl.DateTimeFormat>();
  return (timeZone = zoneOf()) => {
    const format = made.get(timeZone) ?? new Intl.DateTimeFormat(locale, { hourCycle: 'h23', timeZone, ...options });
    made.set(timeZone, format);
    return format;
  };
}

function formatter(options: Intl.DateTimeFormatOptions) {
  const format = formats(options);
  return (time: number | string) => format().format(new Date(time));
}

export const exact = formatter({ dateStyle: 'medium', timeStyle: 'long' });
/** A node's message with its UTC timestamps in the chosen time zone. */
export const withLocalTimes = (text: string) =>
  text.replace(/\b\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?Z/g, (at) => (Number.isNaN(Date.parse(at)) ? at : exact(at)));
export const timeOfDay = formatter({ timeStyle: 'medium' });
export const hourAndMinute = formatter({ timeStyle: 'short' });
export const monthAndDay = formatter({ month: 'short', day: 'numeric' });

const offsetFormat = formats({ timeZoneName: 'longOffset' }, 'en');

/** How many milliseconds the zone's clocks are ahead of UTC at a time. */
export function offsetAt(time: number, zone = zoneOf()): number {
  const [, sign, h = 0, m = 0, s = 0] = /GMT([+−-])(\d+):(\d+)(?::(\d+))?/.exec(offsetFormat(zone).format(time)) ?? [];
  return (sign && sign !== '+' ? -1 : 1) * (Number(h) * HOUR + Number(m) * MINUTE + Number(s) * SECOND);
}

/** "UTC+5:30", or "UTC". */
export function offsetName(time: number, zone = zoneOf()): string {
  const offset = offsetAt(time, zone);
  const [hours, minutes] = [Math.floor(Math.abs(offset) / HOUR), Math.floor((Math.abs(offset) % HOUR) / MINUTE)];
  return offset
    ? `UTC${offset < 0 ? '−' : '+'}${hours}${minutes ? `:${String(minutes).padStart(2, '0')}` : ''}`
    : 'UTC';
}

/** What the zone's clocks show at a time, counted as if that were UTC. */
const wallOf = (time: number) => time + offsetAt(time);

/** When the zone's clocks show `wall`. What they skip moves forward by the length of the gap. */
function instantOf(wall: number, later = false): number {
  const [before, after] = [wall - offsetAt(wall - DAY), wall - offsetAt(wall + DAY)];
  return (later ? [after, before] : [before, after]).find((time) => wallOf(time) === wall) ?? before;
}

/** A time as the value of a datetime-local input: "2025-10-26T02:30". */
export const toLocalInput = (time: number) => new Date(wallOf(time)).toISOString().slice(0, 16);

/** The date of a time: "2025-10-26". */
export const localDate = (time: number) => toLocalInput(time).slice(0, 10);

/**
 * The time that the value of a datetime-local input stands for, or NaN. Of a time that occurs twice
 * as the clocks go back it is the first, unless `later` is set.
 */
export function fromLocalInput(text: string, later = false): number {
  const wall = /^\d{4}-\d\d-\d\dT\d\d:\d\d/.test(text) ? Date.parse(`${text}Z`) : NaN;
  return Number.isNaN(wall) ? NaN : instantOf(wall, later);
}

const TICK_STEPS = [
  ...[100, 200, 500],
  ...[1, 2, 5, 10, 15, 30].flatMap((n) => [n * SECOND, n * MINUTE]),
  ...[1, 2, 3, 6, 12].map((n) => n * HOUR),
  ...[1, 2, 7, 14].map((n) => n * DAY),
].sort((a, b) => a - b);
const MONTH = 30 * DAY;
const monthAndYear = formatter({ month: 'short', year: 'numeric' });
const tenthOfSecond = formatter({ hour: '2-digit', minute: '2-digit', second: '2-digit', fractionalSecondDigits: 1 });

/** The multiples of a step from one number to another. */
function multiples(from: number, until: number, step: number, shift = 0): number[] {
  const first = Math.ceil((from - shift) / step);
  return Array.from({ length: Math.floor((until - shift) / step) - first + 1 }, (_, i) => (first + i) * step + shift);
}

/** The ticks of a time axis: about `count` round times of the zone's clocks, or fewer. */
export function timeTicks(from: number, until: number, count: number): { time: number; text: string }[] {
  if (!(from < until && count > 0)) return [];
  const shortest = (until - from) / count;
  const step = TICK_STEPS.find((one) => one >= shortest);
  const ticks = (times: number[], text: (time: number) => string) =>
    times.filter((time) => time >= from && time <= until).map((time) => ({ time, text: text(time) }));

  if (!step) {
    const months = [1, 2, 3, 6].find((n) => n * MONTH >= shortest) ?? 12 * Math.ceil(shortest / (12 * MONTH));
    const monthOf = (time: number, wall = new Date(wallOf(time))) => wall.getUTCFullYear() * 12 + wall.getUTCMonth();
    const starts = multiples(monthOf(from), monthOf(until), months).map((n) => Date.UTC(Math.floor(n / 12), n % 12));
    return ticks(
      starts.map((wall) => instantOf(wall)),
      monthAndYear,
    );
  }
  if (step >= DAY) {
    const monday = 4 * DAY;
    const days = multiples(wallOf(from) - DAY, wallOf(until), step, monday);
    return ticks([...new Set(days.map((wall) => instantOf(wall)))], monthAndDay);
  }
  // The clocks change at most once in so short a range. An hour that they repeat has its ticks twice.
  const times = [...new Set([offsetAt(from), offsetAt(until)])]
    .flatMap((offset) => multiples(from, until, step, -offset).filter((time) => offsetAt(time) === offset))
    .sort((a, b) => a - b)
    .filter((time, i, all) => time - (all[i - 1] ?? -Infinity) > step / 2);
  const clock = step >= MINUTE ? hourAndMinute : step >= SECOND ? timeOfDay : tenthOfSecond;
  return ticks(times, (time) => (localDate(time - 1) === localDate(time) ? clock : monthAndDay)(time));
}
