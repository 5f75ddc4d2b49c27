import { expect, test } from 'vitest';
import { hoursOf, verdictOf } from '../src/device/hours';
import { parseTags, tagText } from '../src/format/tags';

test('a tag is a word or a pair', () => {
  const read = (line) => Object.fromEntries(parseTags(line));
  expect(read(' critical, owner = Smith, J=2 ')).toEqual({ critical: 'true', owner: 'Smith, J=2' });
  expect(read(' ')).toEqual({});
  for (const line of ['env=', '=prod']) expect(() => read(line)).toThrow('is not a tag');
  expect(['a=true', 'a=b=true'].map(tagText)).toEqual(['a', 'a=b=true']);
});

test('time that was not observed is never up', () => {
  const HOUR = 3_600_000;
  const at = (hours, value, quality = 'good') => ({ time: new Date(hours * HOUR).toISOString(), value, quality });
  const samples = [at(-5, 'ok'), at(1.5, null, 'gap'), at(3, 'failed'), at(3.1, 'disabled'), at(5, 'ok')];
  const verdicts = (current) =>
    hoursOf(samples, 24 * HOUR, current)
      .map(verdictOf)
      .slice(0, 6)
      .join(' ');
  expect(verdicts(true)).toBe('up partly unknown down unknown up');
  expect(verdicts(false)).toBe('up partly unknown down unknown unknown');
});
