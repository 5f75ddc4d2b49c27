// The changes of settings that each owner stores, and their undo.
import { api, type Query } from './http';
import { changing } from './resource.svelte';
import type { Undo } from './types';

export const listChanges = (query: Query, signal?: AbortSignal) => api('GET', '/changes', { query, signal });

export const previewUndo = (request: Undo, signal: AbortSignal) =>
  api('POST', '/undos', { body: { ...request, dry_run: true }, signal });

export const undo = (body: Undo) => changing(api('POST', '/undos', { body }));

export const eraseChanges = (query: Query) => changing(api('DELETE', '/changes', { query }));
