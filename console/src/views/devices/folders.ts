// The folders of devices. A folder is named by its path below /devices, which is empty for none.
import { api, asProblem } from '../../api/http';
import { refreshAll } from '../../api/resource.svelte';
import type { Child } from '../../api/types';
import { natural } from '../../format/order';
import { join, lineage, segments, slug } from '../../format/paths';
import { plural } from '../../format/words';
import { labelOf } from '../../state/labels.svelte';
import { isConfigured } from './devices';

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

/** A label without Latin letters is named by its code points, so that equal labels are one folder. */
const nameOf = (label: string) =>
  slug(label) || Array.from(label, (letter) => letter.codePointAt(0)?.toString(36)).join('');

export const folderAt = ({ folder, added }: Destination) => join(folder, nameOf(added.trim())).slice(1);

/** Gives a new folder its label. */
export async function createFolder(root: string, destination: Destination): Promise<void> {
  const label = destination.added.trim();
  if (!label) return;
  const body = { path: join(root, folderAt(destination)), kind: 'folder', label };
  await api('POST', 'contexts', { body }).catch((error) => {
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
    await api('POST', 'moves', { body: { ...move, rights } }).then(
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
