import { expect, test, vi } from 'vitest';
import { display, quantity } from '../src/format/values';
import { shownAs, shownLimits } from '../src/history/traffic';

// format/values imports this through api/tree, and it listens to the document when it loads.
vi.mock('../src/api/resource.svelte', () => ({}));

test('only the traffic of a port is shown in bits, and so are its limits', () => {
  expect(shownLimits({ warning: 5 }, { labels: { __name__: 'out_rate' }, unit: 'B/s', values: [] })).toEqual({
    warning: 40,
  });
  expect(shownAs('read_rate', 5, 'B/s')).toEqual({ value: 5, unit: 'B/s' });
});

// The prefixes have the sizes that internal/units gives them.
test.for([
  [1023, 'B', '1,023 B'],
  [1024, 'B', '1 KiB'],
  [23.5 * 2 ** 30, 'B', '23.5 GiB'],
  [2 ** 20, 'B/s', '1 MiB/s'],
  [1e9, 'bit/s', '1 Gbit/s'],
  [-1500, 'W', '-1.5 kW'],
  [3.6e6, 'Wh', '3.6 MWh'],
  [1500, 'kW', '1,500 kW'],
  [21.46, 'Cel', '21.5 °C'],
  [1.2345, 'm3/h', '1.23 m³/h'],
  [0, '%', '0 %'],
  [0.00001, '', '1.00e-5'],
  [0.0017, 's', '1.7 ms'],
  [12_000, 's', '3 h 20 min'],
  [90, 'min', '90 min'],
  [1500, 'min', '1 d 1 h'],
  [5, 'constructor', '5 constructor'],
  [NaN, 'W', 'NaN'],
])('%d %s is shown as %s', ([n, unit, wanted]) => {
  expect(quantity(n, unit)).toBe(wanted);
});

test.for([
  [null, 'float64', 'W', '–'],
  [0, 'float64', 'W', '0 W'],
  [false, 'bool', '', 'No'],
  ['2048', 'int64', 'B', '2 KiB'],
  ['9007199254740993', 'int64', '', '9,007,199,254,740,993'],
  ['1h30m0s', 'duration', '', '1 h 30 min'],
  ['AAEC', 'bytes', '', '3 B'],
])('the value %j of type %s and unit %j is shown as %s', ([value, type, unit, wanted]) => {
  expect(display(value, type, unit)).toBe(wanted);
});
