import { expect, test, vi } from 'vitest';
import { tickSteps, tickTexts } from '../src/history/ticks';

vi.mock('../src/api/tree', () => ({}));

/** Three ticks from `from`, at the first distance that is long enough, as uPlot chooses it. */
function ticks(from, distance, unit) {
  const step = tickSteps(unit).find((one) => one >= distance);
  return tickTexts(
    [0, 1, 2].map((i) => (Math.ceil(from / step) + i) * step),
    unit,
  );
}

test('ticks are round in the unit that they are shown in', () => {
  expect(ticks(0, 1e10, 'B')).toEqual(['0 GiB', '16 GiB', '32 GiB']);
  expect(ticks(12 * 2 ** 30, 2e8, 'B')).toEqual(['12 GiB', '12.25 GiB', '12.5 GiB']);
  expect(ticks(12 * 2 ** 30, 3e6, 'B')).toEqual(['12,288 MiB', '12,292 MiB', '12,296 MiB']);
  expect(ticks(0, 100, 'B/s')).toEqual(['0 B/s', '128 B/s', '256 B/s']);
  expect(ticks(0, 5000, 's')).toEqual(['0 s', '2 h', '4 h']);
  expect(ticks(0, 0.015, 's')).toEqual(['0 s', '20 ms', '40 ms']);
});
