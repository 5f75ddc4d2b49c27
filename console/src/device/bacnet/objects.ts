// The objects of a BACnet device, and the filters of their table.
import { children } from '../../api/tree';
import type { Reading } from '../../api/types';
import { natural } from '../../format/order';
import { base, title } from '../../format/paths';
import { BACNET_OBJECT } from '../layout';

export interface BacnetObject {
  path: string;
  name: string;
  /** Such as "analog-input-1". */
  id: string;
  type: string;
}

/** Returns the live reading of one object's variable. */
export type Read = (variable: string) => Reading | undefined;

export const typeOf = (path: string) => base(path).replace(/-\d+$/, '');

/** Lists all objects of a device, in the natural order of their identifiers. */
export async function listObjects(device: string, signal: AbortSignal): Promise<BacnetObject[]> {
  const objects: BacnetObject[] = [];
  let after: string | undefined;
  do {
    const page = await children(device, { after }, signal);
    for (const child of page.children.filter((c) => c.kind === BACNET_OBJECT))
      objects.push({ path: child.path, name: title(child), id: base(child.path), type: typeOf(child.path) });
    after = page.next;
  } while (after);

  return objects.sort((a, b) => natural(a.id, b.id));
}

/** Whether every word occurs in the name or the identifier, or is its usual abbreviation, such as "ai1". */
export function matches({ name, id }: BacnetObject, words: string[]): boolean {
  const text = `${name} ${id}`.toLowerCase();
  return words.every((word) => text.includes(word) || word === id.replace(/([a-z])[a-z]*-/g, '$1'));
}

export const isGood = (reading?: Reading) => reading?.quality === 'good';

export const inAlarm = (status: Reading) => /(^|[ ,])alarm($|[ ,])/.test(String(status.value));

/**
 * Each filter watches one variable of all objects. They exclude each other, because the largest device
 * then takes 20 of the 32 streams that a tab can have.
 */
export const FILTERS = [
  { id: 'overridden', label: 'Overridden', variable: 'overridden', test: (r: Reading) => r.value === true },
  { id: 'bad', label: 'Bad', variable: 'value', test: (r: Reading) => !isGood(r) },
  { id: 'alarm', label: 'In alarm', variable: 'status', test: inAlarm },
];

/** Adds the unit to a value that the node gives as text. It is not rounded, because somebody commanded it. */
export const withUnit = (text = '', unit = '') => (/\d$/.test(text) ? `${text} ${unit}`.trim() : text);
