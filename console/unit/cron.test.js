import { expect, test } from 'vitest';
import { fromCron, NEVER, ordinal, toCron } from '../src/forms/cron';

test('a schedule is put into words only if they say the same', () => {
  expect(fromCron('30 6 12 * *')).toEqual({ ...NEVER, every: 'month', day: 12, time: '06:30' });
  expect(toCron({ ...NEVER, every: 'week', weekday: 'fri', time: '00:05' })).toBe('5 0 * * fri');
  for (const text of ['0 6 31 * *', '0 6 1 * mon', '0 6 1 2 *', '*/5 * * * *', '0 6 * * mon,fri', '@every 1h'])
    expect(fromCron(text), text).toBeUndefined();
});

// The node reads minute, hour, day, month and weekday (internal/schedule).
test.for([
  ['', { every: 'never' }],
  ['0 * * * *', { every: 'hour' }],
  ['0 0 * * *', { every: 'day', time: '00:00' }],
  ['59 23 * * *', { every: 'day', time: '23:59' }],
  ['5 8 * * mon-fri', { every: 'weekday', time: '08:05' }],
  ['30 18 * * sun', { every: 'week', time: '18:30', weekday: 'sun' }],
  ['0 6 28 * *', { every: 'month', time: '06:00', day: 28 }],
])('the schedule %j is read and written', ([text, words]) => {
  expect(fromCron(text)).toMatchObject(words);
  expect(toCron({ ...NEVER, ...words })).toBe(text);
});

test.for(['60 6 * * *', '0 24 * * *', '0 6 0 * *', '0 6 29 * *', '15 * * * *', '0 6 * *'])(
  'the schedule %j has no words',
  (text) => expect(fromCron(text)).toBeUndefined(),
);

test('days of the month are ordinals', () => {
  expect([1, 2, 3, 4, 11, 12, 13, 20, 21, 22, 23, 28].map(ordinal).join(' ')).toBe(
    '1st 2nd 3rd 4th 11th 12th 13th 20th 21st 22nd 23rd 28th',
  );
});
