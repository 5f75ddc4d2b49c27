// What a new channel or rota needs besides itself before it notifies anybody.
import { children, create, find } from '../api/tree';
import { base, join } from '../format/paths';
import { session } from '../state/session.svelte';
import { relativeTo, treeOf } from './paths';

/** The paths of the contexts of some kinds in a node's folder. */
export async function existing(site: string, folder: string, kind: string, signal?: AbortSignal) {
  return (await find({ path: join(site, folder), kind }, signal)).children.map(({ path }) => path);
}

/** The wanted name, with a number if the folder already has it. */
export async function freeName(folder: string, wanted: string, signal?: AbortSignal): Promise<string> {
  const taken = (await children(folder, {}, signal).catch(() => undefined))?.children.map((c) => base(c.path));
  let name = wanted;
  for (let n = 2; taken?.includes(name); n++) name = `${wanted}-${n}`;
  return name;
}

export const mayRoute = (site: string) => session.can(join(site, 'routes', 'new'), 'configure');

/** Creates a route that sends warnings and worse to a channel or a rota. */
export async function routeTo(site: string, target: string): Promise<void> {
  const folder = join(site, 'routes');
  const values = { channel: relativeTo(treeOf(site), target), severity: 'warning' };
  await create(join(folder, await freeName(folder, base(target))), 'route', '', { values, texts: {} });
}
