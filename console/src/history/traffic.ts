// A port's traffic is stored in bytes per second, but read in bits per second, like its speed.
import type { Limits } from './draw';
import type { Column, Series } from './series';

export const BITS_PER_BYTE = 8;

/** All profiles give the traffic of a network interface these names. */
export const isTraffic = (name = '', unit = '') => unit === 'B/s' && ['in_rate', 'out_rate'].includes(name);

/** A variable's value and unit as they are shown. */
export function shownAs<T>(name: string | undefined, value: T, unit?: string): { value: T | number; unit?: string } {
  if (!isTraffic(name, unit) || value === null || value === undefined) return { value, unit };
  return { value: Number(value) * BITS_PER_BYTE, unit: 'bit/s' };
}

export function shownSeries(series: Series): Series {
  const { labels, unit, values, min, max } = series;
  if (!isTraffic(labels.__name__, unit)) return series;
  const bits = (column: Column) => column.map((value) => value && value * BITS_PER_BYTE);
  return { ...series, unit: 'bit/s', values: bits(values), min: min && bits(min), max: max && bits(max) };
}

/** Limits are stored in the unit of the series that they apply to. */
export function shownLimits({ min, max, warning, critical }: Limits, of?: Series): Limits {
  const shown = (limit?: number) => shownAs(of?.labels.__name__, limit, of?.unit).value;
  return { min: shown(min), max: shown(max), warning: shown(warning), critical: shown(critical) };
}
