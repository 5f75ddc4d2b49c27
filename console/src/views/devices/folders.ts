// The folders of devices. A folder is named by its path below /devices, which is empty for none.
import { api, asProblem } from '../../api/http';
import { refreshAll } from '../../api/resource.svelte';
import { children } from '../../api/tree';
import type { Child } from '../../api/types';
import { natural } from '../../format/order';
import { join, lineage, segments } from '../../format/paths';
import { plural } from '../../format/words';
import { labelOf } from '../../state/labels.svelte';
import { isConfigured } from './devices';
import { folderFor, type Entry, type Folder } from './naming';

/** The folder /devices of a device's node or tenant. */
export const rootOf = (path: string) => /^.*?\/devices(?=\/)/.exec(path)?.[0] ?? '';

/** The folder in a device's path. */
export const folderIn = (path: string) =>
  segments(path.slice(rootOf(path).length))
    .slice(0, -1)
    .join('/');

export const folderOf = (device: Child) => (isConfigured(device) ? folderIn(device.path) : '');

export const inFolder = (device: Child, folder: string) => `${folderOf(device)}/`.startsWith(`${folder}/`);

export const folderTitle = (root: string, folder: string) =>
  lineage(folder)
    .map((step) => labelOf(join(root, step)))
    .join(' › ');

/** The folders that hold the devices, and those above them, with their titles. Nodes share equal folders. */
export function foldersOf(devices: Child[]): [folder: string, title: string][] {
  const roots = new Map(devices.map((device) => [folderOf(device), device.path]));
  const all = new Map([...roots].flatMap(([folder, path]) => lineage(folder).map((step) => [step.slice(1), path])));
  const titled = [...all].map(([folder, path]): [string, string] => [folder, folderTitle(rootOf(path), folder)]);
  return titled.sort(([a], [b]) => natural(a, b));
}

/** What a user has chosen: a folder, and perhaps the label of a new one within it. */
export interface Destination {
  folder: string;
  added: string;
}

/** What is directly in a folder, which may not exist yet. */
export async function entriesOf(folder: string, signal?: AbortSignal): Promise<Entry[]> {
  const entries: Entry[] = [];
  let after: string | undefined;
  try {
    do {
      const page = await children(folder, { after }, signal);
      entries.push(...page.children);
      after = page.next;
    } while (after);
  } catch (error) {
    if (asProblem(error).kind !== 'not-found') throw error;
  }
  return entries;
}

/** The folder that a destination means at one node. */
export async function folderAt(root: string, { folder, added }: Destination, signal?: AbortSignal): Promise<Folder> {
  const parent = join(root, folder);
  const text = added.trim();
  return text ? folderFor(parent, text, await entriesOf(parent, signal)) : { path: parent };
}

/** Gives a new folder its label. */
export async function createFolder({ path, label }: Folder): Promise<void> {
  if (!label) return;
  await api('POST', '/contexts', { body: { path, kind: 'folder', label } }).catch((error) => {
    if (asProblem(error).kind !== 'exists') throw error;
  });
}

export interface Move {
  path: string;
  to: string;
}

/** Makes the moves in turn, and adds each to `done`. One that fails does not hold back the others. */
export async function moveAll(moves: Move[], rights: boolean, done: Move[] = []): Promise<void> {
  const NAMED = 3;
  const failures: string[] = [];
  for (const move of moves) {
    await api('POST', '/moves', { body: { ...move, rights } }).then(
      () => done.push(move),
      (error) => failures.push(`${labelOf(move.path)}: ${asProblem(error).message}`),
    );
  }
  refreshAll();

  if (!failures.length) return;
  const more = failures.length > NAMED ? ', and more' : '';
  const counted = `${moves.length - failures.length} of ${plural(moves.length, 'device')}`;
  throw new Error(`Confirmed for ${counted}. ${failures.slice(0, NAMED).join('. ')}${more}`);
}
