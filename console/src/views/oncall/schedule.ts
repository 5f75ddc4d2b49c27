// The shifts of a rota, and how they fall on the days of the console's time zone.
import { ask, find, records } from '../../api/tree';
import type { Child } from '../../api/types';
import { DAY, fromLocalInput, hourAndMinute, monthAndDay } from '../../format/time';

export const DAYS_SHOWN = 14;

export interface Period {
  from: number;
  until: number;
}

export interface Shift extends Period {
  user: string;
  layer: string;
  override: string;
  /** Why nobody is on call, or empty. */
  problem: string;
}

/** The problem that a node gives for a time before it recorded shifts. Somebody may have been on call. */
export const NOT_RECORDED = 'the shifts of this time are not recorded';

export interface Override extends Period {
  id: string;
  user: string;
  by: string;
}

export async function loadRotas(signal: AbortSignal): Promise<Child[]> {
  const all: Child[] = [];
  let after: string | undefined;
  do {
    const page = await find({ kind: 'rota', after, limit: 1000 }, signal);
    all.push(...page.children);
    after = page.next;
  } while (after);
  return all;
}

export const addDays = (date: string, days: number) =>
  new Date(Date.parse(date) + days * DAY).toISOString().slice(0, 10);

/** Whole days from a date on. One on which the clocks change is shorter or longer. */
export const daysFrom = (date: string, days: number): Period => ({
  from: fromLocalInput(`${date}T00:00`),
  until: fromLocalInput(`${addDays(date, days)}T00:00`),
});

export const asTexts = ({ from, until }: Period) => ({
  from: new Date(from).toISOString(),
  until: new Date(until).toISOString(),
});

const periods = <T extends Period>(table: unknown) =>
  records(table).map((row) => ({ ...row, from: Date.parse(row.from ?? ''), until: Date.parse(row.until ?? '') }) as T);

export async function loadSchedule(path: string, first: string, signal: AbortSignal) {
  const { shifts, overrides, timezone } = await ask(`${path}:schedule`, asTexts(daysFrom(first, DAYS_SHOWN)), signal);
  return { shifts: periods<Shift>(shifts), overrides: periods<Override>(overrides), timezone: String(timezone) };
}

export const dayAndTime = (time: number | string) => `${monthAndDay(time)}, ${hourAndMinute(time)}`;

export const periodText = ({ from, until }: Period) => `${dayAndTime(from)} to ${dayAndTime(until)}`;
