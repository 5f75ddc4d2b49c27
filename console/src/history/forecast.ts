// When disks will be full, as forecast by the nodes that poll them.
import { api } from '../api/http';
import { DAY, monthAndDay } from '../format/time';
import { plural } from '../format/words';
import { splitAddress } from './series';

export const USED = 'used_percent';
export const DAYS = 'days_until_full';

/** The days until each disk is full, by path. Only addresses of a disk's usage with a current forecast count. */
export async function loadForecasts(addresses: string[], signal: AbortSignal): Promise<Map<string, number>> {
  const paths = addresses.map(splitAddress).flatMap(([path, name]) => (name === USED ? [path] : []));
  // A missing forecast is no error for a chart: the context may not be a disk.
  const read = (path: string) =>
    api('GET', '/values/{address}', { at: `${path}:${DAYS}`, signal }).catch(() => undefined);
  const readings = await Promise.all(paths.map(read));
  return new Map(
    readings.flatMap((r) => (r?.quality === 'good' && r.value !== null ? [[r.path, Number(r.value)]] : [])),
  );
}

export const daysText = (days: number) => (days < 1 ? 'less than a day' : plural(Math.round(days), 'day'));

export const dateText = (days: number, now: number) => monthAndDay(now + days * DAY);
