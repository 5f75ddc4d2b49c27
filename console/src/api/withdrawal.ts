// What the nodes above lose when an export is narrowed, and the purge that deletes it there.
import { within } from '../format/paths';
import { api } from './http';
import { ask, call } from './tree';
import type { Done } from './types';

/** What the nodes above would lose through an edit. Only this node's own exports and links can be changed. */
export async function lossesOf(edit: { path: string; change?: object; remove?: object }): Promise<string[]> {
  if (!within(edit.path, '/exports') && !within(edit.path, '/links')) return [];
  return (await api<Done>('POST', 'edits', { body: { edits: [edit], dry_run: true } })).warnings ?? [];
}

export const previewPurge = async (link: string) => String((await ask(`${link}:purge`)).summary);

export const purge = (link: string) => call(`${link}:purge`, { values: { confirm: true } });
