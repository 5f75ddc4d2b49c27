import type { Tone } from '../../format/tones';

const TONES = new Map<string, Tone>([
  ['timeout', 'error'],
  ['out-of-memory', 'error'],
  ['interrupted', 'warning'],
  ['skipped', 'warning'],
  ['canceled', 'off'],
]);

/** The tone of a run's status, where it is not the usual one of that word. */
export const runTone = (status: string) => TONES.get(status);

/** The line that an error of the node names, or 0. */
export const lineOf = (error: unknown) => Number(/\bline (\d+), column \d+/.exec(String(error ?? ''))?.[1] ?? 0);

export const TRIGGERS = new Map([
  ['schedule', 'Schedule'],
  ['on_event', 'Event'],
  ['on_alert', 'Alert'],
  ['on_alert_clear', 'Alert cleared'],
  ['queue', 'Queue'],
]);

export const REFERENCE = [
  ['get("/devices/a:power")', 'A value. Fails unless it is good'],
  ['read(address)', '.value, .good, .quality, .last, .time'],
  ['find("/devices/*:power")', 'Addresses of matching variables'],
  ['set(address, value)', 'Writes a variable or setting'],
  ['call(address, name=value)', 'Calls a function'],
  ['history(address, since="1h")', 'Recorded samples'],
  ['query("sum(power)")', 'PromQL: .labels, .value'],
  ['emit(text, severity="warning")', 'Writes an event'],
  ['put("/queues/jobs", body)', 'Adds a queue message'],
  ['input, trigger', 'What started the run'],
  ['result = …', 'What the caller receives'],
];
