import { expect, test } from 'vitest';
import { followZone, fromLocalInput, localDate, parseDuration, timeTicks, toLocalInput } from '../src/format/time';

test('times convert and axes are marked across changes of the clocks', () => {
  const at = Date.parse;
  const ticks = (from, until, count) => timeTicks(at(from), at(until), count);
  const clocks = (list) => list.map(({ time }) => toLocalInput(time).slice(11)).join(' ');
  try {
    followZone(() => 'Europe/Berlin');
    expect(fromLocalInput('2025-10-26T02:30')).toBe(at('2025-10-26T00:30Z'));
    expect(fromLocalInput('2025-10-26T02:30', true)).toBe(at('2025-10-26T01:30Z'));
    expect(fromLocalInput('2025-03-30T02:30')).toBe(at('2025-03-30T01:30Z'));
    expect(fromLocalInput('2025-03-30T03:00', true)).toBe(at('2025-03-30T01:00Z'));
    expect(fromLocalInput('')).toBeNaN();
    expect(clocks(ticks('2025-10-25T23:00Z', '2025-10-26T03:00Z', 4))).toBe('01:00 02:00 02:00 03:00 04:00');
    expect(clocks(ticks('2025-03-29T23:00Z', '2025-03-30T22:00Z', 4))).toBe('00:00 06:00 12:00 18:00 00:00');
    expect(clocks(ticks('2025-10-24T12:00Z', '2025-10-28T12:00Z', 4))).toBe('00:00 00:00 00:00 00:00');
    const quarters = ticks('2025-01-15T00:00Z', '2026-01-15T00:00Z', 5).map(({ time }) => toLocalInput(time));
    expect(quarters).toEqual(['2025-04-01T00:00', '2025-07-01T00:00', '2025-10-01T00:00', '2026-01-01T00:00']);

    followZone(() => 'Asia/Kathmandu');
    expect(clocks(ticks('2025-06-01T00:00Z', '2025-06-01T03:00Z', 3))).toBe('06:00 07:00 08:00');

    followZone(() => 'America/Santiago'); // this day begins at 01:00
    const days = ticks('2025-09-05T12:00Z', '2025-09-08T12:00Z', 3);
    expect(days.map(({ time }) => localDate(time))).toEqual(['2025-09-06', '2025-09-07', '2025-09-08']);
  } finally {
    followZone(() => undefined);
  }
});

test('durations take weeks and days, as the node does', () => {
  expect(parseDuration('1w2d1h')).toBe((9 * 24 + 1) * 3_600_000);
});
