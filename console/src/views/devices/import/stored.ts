// Reads the settings of the devices that an import compares its rows with.
import { at, Problem, send } from '../../../api/http';
import type { ExportPart } from '../../../api/types';
import { readStored, type Stored } from '../../../forms/changes';
import { rootOf } from '../folders';

/** For more devices of one node, its export is quicker than a request for each, although it has their children too. */
const ONE_BY_ONE = 200;

async function readExported(root: string, paths: string[], signal: AbortSignal): Promise<Map<string, Stored>> {
  const text = await (await send('GET', at('api/v1/export', root), { signal })).text();
  const lines = text.trim().split('\n');
  const parts = lines.map((line): ExportPart => JSON.parse(line));
  const last = parts.at(-1);
  if (!last?.complete) throw new Problem(last?.problem ?? { detail: 'The settings of the devices arrived incomplete' });

  const wanted = new Set(paths);
  const kinds = new Map(parts.flatMap(({ kinds = [] }) => kinds.map((kind) => [kind.key, kind])));
  const found = new Map<string, Stored>();
  for (const { path, kind: key, settings } of parts.flatMap(({ contexts = [] }) => contexts)) {
    const kind = kinds.get(key);
    if (!kind || !wanted.has(path)) continue;
    const defaults = Object.fromEntries(kind.settings.map((s) => [s.name, s.default ?? null]));
    found.set(path, { kind: kind.name, settings: { ...defaults, ...settings } });
  }
  return found;
}

/** The settings of those devices that exist, by path. */
export async function readSettings(paths: string[], signal: AbortSignal): Promise<Map<string, Stored>> {
  const found: [string, Stored][] = [];
  for (const [root, some] of Map.groupBy(paths, rootOf)) {
    const reading = some.length > ONE_BY_ONE ? readExported(root, some, signal) : readStored(some, signal);
    found.push(...(await reading));
  }
  return new Map(found);
}
