import { expect, test } from 'vitest';
import { fillPath, fillQuery, following, isPlainPath, matches } from '../src/views/dashboards/variables';

test("a variable's value stays text in paths and queries", () => {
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
