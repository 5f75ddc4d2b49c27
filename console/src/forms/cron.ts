// The cron expressions that can be said in a few words.

export interface Recurrence {
  every: 'never' | 'hour' | 'day' | 'weekday' | 'week' | 'month';
  /** Like "06:00". */
  time: string;
  /** Like "mon". */
  weekday: string;
  /** Of the month, up to the 28th, which every month has. */
  day: number;
}

export const WEEKDAYS = ['Monday', 'Tuesday', 'Wednesday', 'Thursday', 'Friday', 'Saturday', 'Sunday'].map((name) => ({
  name,
  short: name.slice(0, 3).toLowerCase(),
}));

export const NEVER: Recurrence = { every: 'never', time: '06:00', weekday: 'mon', day: 1 };

export function toCron({ every, time, weekday, day }: Recurrence): string {
  const [hour, minute] = time.split(':').map(Number);
  const at = `${minute} ${hour}`;
  return {
    never: '',
    hour: '0 * * * *',
    day: `${at} * * *`,
    weekday: `${at} * * mon-fri`,
    week: `${at} * * ${weekday}`,
    month: `${at} ${day} * *`,
  }[every];
}

/** Undefined for an expression that `toCron` would not write. */
export function fromCron(text: string): Recurrence | undefined {
  const [, minute, hour, day, weekday] = /^([1-5]?\d) (1?\d|2[0-3]) (\S+) \* (\S+)$/.exec(text) ?? [];
  const parts = {
    time: hour && minute ? `${hour.padStart(2, '0')}:${minute.padStart(2, '0')}` : NEVER.time,
    weekday: WEEKDAYS.find(({ short }) => short === weekday)?.short ?? NEVER.weekday,
    day: Math.min(Number(day) || NEVER.day, 28),
  };
  return (['never', 'hour', 'day', 'weekday', 'week', 'month'] as const)
    .map((every) => ({ every, ...parts }))
    .find((candidate) => toCron(candidate) === text);
}

export const ordinal = (n: number) => n + ((n < 11 || n > 13 ? ['th', 'st', 'nd', 'rd'][n % 10] : 'th') ?? 'th');
