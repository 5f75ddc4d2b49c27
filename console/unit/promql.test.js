import { expect, test } from 'vitest';
import { confined, expected, selector, selectorsOf } from '../src/history/promql';

test("a mounted dashboard's query is confined to its node", () => {
  const cases = {
    'sum by (node) (power) > bool 5': 'sumby(node)(power{IN})>bool5',
    'sum(rate(a[5m] offset 1h)) without (kind)': 'sum(rate(a{IN}[5m]offset1h))without(kind)',
    'a / on (node) group_left b # c': 'a{IN}/on(node)group_leftb{IN}',
    '{"flow.in", path!="/x"} or vector(1e3)': '{IN,"flow.in",path!="/s.1/x"}orvector(1e3)',
    'a{path=~"/x|/y", kind="path"}': 'a{IN,path=~"/s[.]1(?:/x|/y)",kind="path"}',
    'label_replace(a, "b", "{c}", "path", "d")': 'label_replace(a{IN},"b","{c}","path","d")',
  };
  for (const [query, wanted] of Object.entries(cases))
    expect(confined(query, '/s.1').replaceAll(' ', '').replaceAll('path=~"/s\\\\.1/.*"', 'IN')).toBe(wanted);
});

test('the selectors of a query are found', () => {
  const query = 'sum by (node) (rate(a{b="}"}[5m] offset 1h)) / on (kind) {"c.d"} + e > bool e # f';
  expect(selectorsOf(query)).toEqual(['a{b="}"}', '{"c.d"}', 'e']);
});

// A space within a number or an operator is a syntax error, so these are compared with their spaces.
test.for(['> 0.5', '> .5', '>= 1e-3', '<= 2.5E+6', '== 0x1f', '!= 5', 'offset 1h30m'])(
  'confining leaves "%s" in one piece',
  (rest) => expect(confined(`a ${rest}`, '/s').trim()).toBe(`a{path=~"/s/.*"} ${rest}`),
);

test("the node's own query is not confined", () => {
  expect(confined('sum(a) # all', '/')).toBe('sum(a) # all');
});

test.for([
  ['power', [], 'power'],
  ['power', ['a="b"', 'c="d"'], 'power{a="b", c="d"}'],
  ['flow.in', ['a="b"'], '{"flow.in", a="b"}'],
  ['1st', [], '{"1st"}'],
  ['offset', [], '{"offset"}'],
  ['Count', [], '{"Count"}'],
])('the selector of %s with %j is %s', ([name, matchers, wanted]) => {
  expect(selector(name, matchers)).toBe(wanted);
});

test.for([
  ['', { what: 'name', typed: '' }],
  ['sum(po', { what: 'name', typed: 'po' }],
  ['a unless ', { what: 'name', typed: '' }],
  ['power ', { what: 'nothing', typed: '' }],
  ['power{a="b", no', { what: 'label', typed: 'no', matcher: true }],
  ['sum by (no', { what: 'label', typed: 'no', matcher: false }],
  ['power{node=~"h', { what: 'value', typed: '"h', label: 'node', metric: 'power' }],
  ['a or {node=', { what: 'value', typed: '', label: 'node' }],
])('completion knows what follows %j', ([text, wanted]) => {
  expect(expected(text)).toEqual(wanted);
});
