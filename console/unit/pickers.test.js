import { expect, test } from 'vitest';
import {
  fillPath,
  fillQuery,
  following,
  isPlainPath,
  matches,
  pathsIn,
  rebound,
  rowsOf,
} from '../src/views/dashboards/pickers';

test("a picker's value stays text in paths and queries", () => {
  const scope = new Map([['p', { path: '/d/p.1', label: '$&' }]]);
  expect(fillPath('${p}/motor:a /s/${p.name} ${q}', scope)).toBe('/d/p.1/motor:a /s/p.1 ${q}');
  expect(fillQuery('a{b="${p}", c=~"${p}/.*", d!=`${p.name}`, e !~ \'${p.name}\'}', scope)).toBe(
    'a{b="/d/p.1", c=~"/d/p[.]1/.*", d!=`p.1`, e !~ \'p[.]1\'}',
  );
  const untouched = 'label_replace(a, "b", "=${p}", "c", "(?P<p>.*)") + ${p} # ="${p}"';
  expect(fillQuery(untouched, scope)).toBe(untouched);
  expect(['/d/p.1:a', '/d/p.10:a'].map((address) => following(address, scope))).toEqual(['${p}:a', '/d/p.10:a']);
  expect(['/d/p.1', '/d/"', '/d:a', '/d\\', 'd'].filter(isPlainPath)).toEqual(['/d/p.1']);
  const patterns = ['/a/*/c', '/**/c', '/a/**', '/a/b/c/**', '/a/*', '/**/b', '/a/b/c/*', '/x/**'];
  expect(patterns.filter((pattern) => matches(pattern, '/a/b/c'))).toEqual(patterns.slice(0, 4));
});

test('only what shows one device follows its new picker', () => {
  const device = { path: '/devices/db.1', label: 'db1' };
  const follow = (widget) => rebound({ type: 'chart', ...widget }, 'host', device);
  expect(
    follow({ title: 'db1, db10 and db1-b', variables: ['/devices/db.1/disks/a:used', '/devices/db.10:load'] }),
  ).toMatchObject({
    title: '${host}, db10 and db1-b',
    variables: ['${host}/disks/a:used', '/devices/db.10:load'],
  });
  expect(follow({ title: 'Backup of db1', variables: ['/devices/nas:load'] }).title).toBe('Backup of db1');
  const query = 'a{path="/devices/db.1"} + b{path=~"/devices/db[.]1/.*"} + c{path="/devices/db.10"}';
  expect(follow({ query }).query).toBe('a{path="${host}"} + b{path=~"${host}/.*"} + c{path="/devices/db.10"}');
  expect(pathsIn(query)).toEqual(['/devices/db.1', '/devices/db.1', '/devices/db.10']);
});

test('neighbours that follow a picker are repeated together', () => {
  const widgets = ['/a:b', '${host}:a', '${host}:b', '${other}:a'].map((one) => ({ type: 'value', variables: [one] }));
  const [a, b] = [{ path: '/a' }, { path: '/b' }];
  expect(rowsOf(widgets, 'host', [a, b])).toEqual([
    { widgets: [0] },
    { choice: a, widgets: [1, 2] },
    { choice: b, widgets: [1, 2] },
    { widgets: [3] },
  ]);
});
