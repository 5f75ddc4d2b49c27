// Operations on contexts. Each change makes every loaded resource refresh.
import { rememberForms } from '../forms/controls';
import type { Batch } from './batch';
import { api, asProblem, type Query } from './http';
import { changing } from './resource.svelte';
import type { CommandReport, Context, Edit, KeptRequest, Kind, Reading, Result, Table, Value } from './types';

/** Values in their JSON form, and texts that the node parses as the command line would. */
export interface Input {
  values: Record<string, Value>;
  texts: Record<string, string>;
}

/** A context. Its variables have their declared types, so one without a value can be charted and written. */
export async function describe(path: string, signal?: AbortSignal): Promise<Context> {
  const context = await api('GET', '/contexts/{path}', { at: path, signal });
  return { ...context, variables: context.variables.map((v) => ({ ...v, type: v.declared_type ?? v.type })) };
}

/** A variable of those contexts that have it, by path. They are read in turn, to spare the node. */
export async function readExisting(paths: string[], name: string, signal?: AbortSignal) {
  const found = new Map<string, Reading>();
  for (const path of paths) {
    try {
      found.set(path, await api('GET', '/values/{address}', { at: `${path}:${name}`, signal }));
    } catch (error) {
      if (!['not-found', 'denied'].includes(asProblem(error).kind)) throw error;
    }
  }
  return found;
}

export const children = (path: string, query: Query = {}, signal?: AbortSignal) =>
  api('GET', '/children/{path}', { at: path, query: { limit: 1000, ...query }, signal });

/** Alerts and incidents are contexts too. They have their own views, so lists of contexts leave them out. */
export const isListed = ({ kind = '' }: { kind?: string }) =>
  !['open-alert', 'incident', 'incident-entry'].includes(kind);

export const find = (query: Query, signal?: AbortSignal) => api('GET', '/find', { query, signal });

export const kinds = async (path: string, signal?: AbortSignal) =>
  rememberForms((await api('GET', '/kinds', { query: { path }, signal })).kinds);

let own: Promise<Kind[]> | undefined;

/** The kinds of this node, which are loaded once. */
export const ownKinds = () =>
  (own ??= kinds('').catch((error) => {
    own = undefined;
    throw error;
  }));

export const create = (path: string, kind: string, label: string, input: Input) =>
  changing(api('POST', '/contexts', { body: { path, kind, label, settings: input.values, texts: input.texts } }));

export const remove = (path: string) =>
  changing(api('DELETE', '/contexts/{path}', { at: path, query: { below: true } }));

export const move = (path: string, to: string, rights: boolean) =>
  changing(api('POST', '/moves', { body: { path, to, rights } }));

export const previewMove = (path: string, to: string, rights: boolean, signal: AbortSignal) =>
  api('POST', '/moves', { body: { path, to, rights, dry_run: true }, signal });

export const apply = (edits: Edit[], dryRun = false, batch?: Batch) =>
  changing(api('POST', '/edits', { body: { edits, dry_run: dryRun }, headers: batch?.() }));

/** Changes a context, provided that it still has the given revision. */
export const change = (path: string, revision: string, body: object, until?: string) =>
  changing(
    until // only a batch of edits can be queued
      ? api('POST', '/edits', { body: { edits: [{ path, expected: revision, change: body }] }, query: { until } })
      : api('PATCH', '/settings/{path}', { at: path, body, headers: { 'If-Match': `"${revision}"` } }),
  );

export const write = (address: string, body: { value: Value } | { text: string }, until?: string) =>
  changing(api('PUT', '/values/{address}', { at: address, body, query: { until, confirm: true } }));

export interface Answer {
  results: Result[];
  via?: string[];
  request?: KeptRequest;
  command?: CommandReport;
}

export const call = (address: string, input: Partial<Input> = {}, until?: string) =>
  changing(
    api('POST', '/functions/{address}', {
      at: address,
      body: { arguments: input.values, texts: input.texts },
      query: { until, confirm: true },
    }),
  );

/** Calls a function that changes nothing, and returns its results by name. */
export async function ask(address: string, texts: Record<string, string> = {}, signal?: AbortSignal) {
  return byName((await api('POST', '/functions/{address}', { at: address, body: { texts }, signal })).results);
}

export const byName = (results: Result[]): Record<string, Value> =>
  Object.fromEntries(results.map((r) => [r.name, r.value as Value]));

/** The columns of a table whose cells are all text. */
export const textColumns = (names: readonly string[]): Table['columns'] =>
  names.map((name) => ({ name, type: 'string' }));

export const isTable = (value: unknown): value is Table =>
  typeof value === 'object' && value !== null && 'columns' in value;

/** The rows of a table as objects of texts, by column name. */
export function records(value: unknown): Record<string, string>[] {
  if (!isTable(value)) return [];
  return value.rows.map((row) => Object.fromEntries(value.columns.map((c, i) => [c.name, String(row[i] ?? '')])));
}
