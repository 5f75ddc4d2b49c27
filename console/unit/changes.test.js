import { expect, test } from 'vitest';
import { newBatch } from '../src/api/batch';
import { diffLines } from '../src/changes/diff';

const diff = (before, after) => diffLines(before, after).map(({ sign, text }) => sign + text);

test('a difference has the changed lines and two on each side', () => {
  const before = [...'abcdefghij'].join('\n');
  expect(diff(before, before.replace('e', 'E'))).toEqual(['…', ' c', ' d', '-e', '+E', ' f', ' g', '…']);
  expect(diff('a\nb\nc', 'b\nc\nd')).toEqual(['-a', ' b', ' c', '+d']);
  expect(diff(undefined, 'a\nb')).toEqual(['+a', '+b']);
});

test('the keys of a batch share their first part, and a single request has none', () => {
  const batch = newBatch(2);
  const [first, second] = [batch(), batch()].map((headers) => headers['Idempotency-Key']);
  expect(first).toMatch(/^[0-9a-f]{12}ba7c4e01[0-9a-f]{12}$/);
  expect(second.slice(0, 20)).toBe(first.slice(0, 20));
  expect(second).not.toBe(first);
  expect(newBatch(1)()).toEqual({});
});
