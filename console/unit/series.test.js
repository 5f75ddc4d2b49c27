import { expect, test, vi } from 'vitest';
import { api } from '../src/api/http';
import { gridOf, iso } from '../src/history/period';
import { loadVariable } from '../src/history/series';

vi.mock('../src/api/http', () => ({ api: vi.fn(), at: () => '' }));

const MINUTE = 60_000;
const grid = gridOf({ from: 100 * MINUTE, until: 110 * MINUTE }, 10);

/** Where a series begins whose first rollup is in step 6, given what the node says of the time before. */
async function begins(earlier, missing = []) {
  const rollups = [{ time: iso(106 * MINUTE), mean: 1, last: 1 }];
  const history = { type: 'float64', step: '1m', recording: true, rollups, missing };
  api.mockImplementation(async (_method, _url, { query }) => (query.step ? history : { missing, ...earlier }));
  return (await loadVariable('/a:b', grid, 0)).series[0].begins;
}

test('only the time before a series existed is not missing', async () => {
  expect(await begins({})).toBe(6);
  expect(await begins({ previous: { quality: 'bad' } }), 'an outage that began earlier').toBe(0);
  expect(await begins({ samples_from: iso(105 * MINUTE) }), 'expired samples').toBe(0);
  expect(await begins({}, [{ name: 'berlin', reason: 'down' }]), 'a lost owner').toBe(0);
});
