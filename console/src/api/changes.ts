// The changes of settings that each owner stores, and their undo.
import { api, type Query } from './http';
import { changing } from './resource.svelte';
import type { ChangeList, Erased, Undo, Undone } from './types';

export const listChanges = (query: Query, signal?: AbortSignal) => api<ChangeList>('GET', 'changes', { query, signal });

export const previewUndo = (request: Undo, signal: AbortSignal) =>
  api<Undone>('POST', 'undos', { body: { ...request, dry_run: true }, signal });

export const undo = (body: Undo) => changing(api<Undone>('POST', 'undos', { body }));

export const eraseChanges = (query: Query) => changing(api<Erased>('DELETE', 'changes', { query }));
