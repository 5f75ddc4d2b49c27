// The data that higher tiers lose when an export is narrowed, and the purge that deletes it there.
import { within } from '../format/paths';
import { api } from './http';
import { ask, call } from './tree';
import type { Edit } from './types';

/** What would be lost or would stop through an edit. The node warns only of edits in its own folders. */
export async function lossesOf(edit: Edit): Promise<string[]> {
  if (!['/exports', '/links', '/users', '/rotas'].some((folder) => within(edit.path, folder))) return [];
  return (await api('POST', '/edits', { body: { edits: [edit], dry_run: true } })).warnings ?? [];
}

export const previewPurge = async (link: string) => String((await ask(`${link}:purge`)).summary);

export const purge = (link: string) => call(`${link}:purge`, { values: { confirm: true } });
