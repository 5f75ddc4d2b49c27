// Compares new values of settings with the stored ones, for a preview.
import { api, asProblem } from '../api/http';
import { isTable, type Input } from '../api/tree';
import type { FieldSpec, Value } from '../api/types';
import { parseDuration } from '../format/time';
import { display } from '../format/values';
import { caption } from '../format/words';
import { same, toDraft } from './draft';

/** The settings of a context, without its secrets. */
export interface Stored {
  kind?: string;
  label?: string;
  settings: Record<string, Value>;
}

/** Requests at a time, which spares the node. */
const AT_ONCE = 6;

export async function inParallel<T>(items: T[], work: (item: T) => Promise<unknown>): Promise<void> {
  const queue = items.values();
  const worker = async () => {
    for (const item of queue) await work(item);
  };
  await Promise.all(Array.from({ length: AT_ONCE }, worker));
}

/** The settings of those contexts that exist, by path. */
export async function readStored(paths: string[], signal?: AbortSignal): Promise<Map<string, Stored>> {
  const found = new Map<string, Stored>();
  await inParallel(paths, async (path) => {
    try {
      found.set(path, await api('GET', '/settings/{path}', { at: path, signal }));
    } catch (error) {
      if (asProblem(error).kind !== 'not-found') throw error;
    }
  });
  return found;
}

/** Whether a text certainly means a value. The node reads more spellings, which count as changes. */
function means(text: string, type: string, value: Value | undefined): boolean {
  if (value === null || value === undefined) return false;
  if (text === String(value)) return true;
  switch (type) {
    case 'duration':
      return /^([\d.]+(ms|s|m|h|d))+$/.test(text) && parseDuration(text) === parseDuration(String(value));
    case 'float64':
      return /^-?\d+(\.\d+)?$/.test(text) && Number(text) === Number(value);
    case 'bool':
      return (value ? /^(true|yes|on|1)$/i : /^(false|no|off|0)$/i).test(text);
  }
  return false;
}

/** A value as a form has it: unlike `display`, this does not round. */
const exactly = (spec: FieldSpec, value: unknown) =>
  isTable(value) || spec.type === 'bool' ? display(value, spec.type) : String(toDraft(spec, value)) || '–';

/** What an input changes, as one text for each setting's name. A secret cannot be compared, so it always does. */
export function differences(specs: FieldSpec[], { values, texts }: Input, stored: Stored): Map<string, string> {
  const found = new Map<string, string>();
  for (const spec of specs) {
    const { name } = spec;
    const text = Object.hasOwn(texts, name) ? texts[name] : undefined;
    if (text === undefined && !Object.hasOwn(values, name)) continue;

    const [before, value] = [stored.settings[name], values[name] ?? spec.default];
    if (spec.secret) found.set(name, `${caption(name)}: secret set`);
    else if (text === undefined ? !same(value ?? '', before ?? '') : !means(text, spec.type, before))
      found.set(name, `${caption(name)}: ${exactly(spec, before)} → ${text ?? exactly(spec, value)}`);
  }
  return found;
}
