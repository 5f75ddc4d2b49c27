import { expect, test, vi } from 'vitest';
import { namesOf } from '../src/history/names';

vi.mock('../src/api/tree', () => ({}));
vi.mock('../src/state/labels.svelte', () => ({ fullLabelOf: (path) => path }));

test('two alerts of one device are named by their definitions', () => {
  const sites = { of: () => '', title: () => '' };
  const alert = (alertname) => ({ __name__: 'ALERTS', alertname, path: '/door', node: 'site' });
  expect(namesOf([alert('open'), alert('battery')], sites)).toEqual(['open', 'battery']);
});
