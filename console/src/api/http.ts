import { withoutCommands } from '../format/hints';
import { fromHome, parseAnswer } from '../format/home';
import type { BodyOf, Method, Operation, ParameterOf, ResponseOf, Route } from './routes';
import type { ProblemBody } from './types';

/** How many errors of a request's parts its message lists. */
const LISTED = 3;

/** A failed request: the node's problem document, or kind `offline` when no answer came. */
export class Problem extends Error {
  readonly kind: string;
  readonly status: number;
  readonly remedy: string | undefined;
  /** The setting or parameter that the problem is about. */
  readonly field: string | undefined;
  readonly path: string | undefined;
  /** Of a batch: why edits were refused, by their index. */
  readonly refusals: Map<number, string>;

  constructor(body: Partial<Omit<ProblemBody, 'kind'>> & { kind?: string }) {
    const refusals = new Map<number, string>();
    const parts: string[] = [];
    for (const { location = '', message } of body.errors ?? []) {
      const edit = /^body\.edits\[(\d+)\]$/.exec(location)?.[1];
      if (edit && body.operation) refusals.set(Number(edit), message);
      else parts.push(`${location} ${message}`.trim());
    }
    const all = [...refusals.values()];
    const listed = [...all.slice(0, LISTED), ...(all.length > LISTED ? ['and more'] : [])];
    const detail = all.length > 1 ? listed.join('; ') : (body.detail ?? body.title ?? 'The request failed');
    super(fromHome([detail, parts.join('; ')].filter(Boolean).join(': ')));
    this.refusals = refusals;
    this.kind = body.kind ?? 'internal';
    this.status = body.status ?? 0;
    this.remedy = body.remedy && fromHome(withoutCommands(body.remedy));
    this.field = body.name;
    this.path = body.path;
  }
}

export function asProblem(error: unknown): Problem {
  return error instanceof Problem
    ? error
    : new Problem({ detail: error instanceof Error ? error.message : String(error) });
}

export type Query = Record<string, string | number | boolean | string[] | undefined>;

/** Adds query parameters to a URL, leaving out empty ones. */
export function withQuery(url: string, query: Query = {}): string {
  const params = new URLSearchParams();
  for (const [name, value] of Object.entries(query)) {
    if (value === undefined || value === '' || value === false) continue;
    for (const one of [value].flat()) params.append(name, String(one));
  }
  return params.size ? `${url}?${params}` : url;
}

export interface Options {
  query?: Query;
  body?: unknown;
  headers?: Record<string, string>;
  signal?: AbortSignal;
}

let onSignedOut = () => {};

/** Registers what happens when the node no longer accepts the session. */
export function whenSignedOut(handler: () => void): void {
  onSignedOut = handler;
}

let held = false;
const SIGNING_IN = /^(console\/(session|display)|api\/v1\/(session|node)|banyan\.api\.v1\.SsoService\/\w+)$/;

/**
 * Holds back all requests but those that sign in. Those of a hidden page would use up the node's
 * allowance for unauthenticated clients, or be sent with another user's cookie.
 */
export function holdRequests(hold: boolean): void {
  held = hold;
}

/** Sends a request to a URL relative to the page, and throws a Problem unless it succeeds. */
export async function send(method: string, url: string, { query, body, headers, signal }: Options = {}) {
  if (held && !SIGNING_IN.test(url)) throw new Problem({ kind: 'unauthenticated', detail: 'The session has ended' });
  let response: Response;
  const request = () =>
    fetch(withQuery(url, query), {
      method,
      signal,
      headers: body === undefined ? headers : { 'Content-Type': 'application/json', ...headers },
      body: body === undefined ? undefined : JSON.stringify(body),
    });
  try {
    // A browser drops every request in flight when the machine's network changes. A read is safe to repeat.
    response = await request().catch((error) => (method === 'GET' ? request() : Promise.reject(error)));
  } catch {
    const remedy = method === 'GET' ? undefined : 'It may have been done: check the outcome before retrying.';
    throw new Problem({ kind: 'offline', detail: 'The node did not answer', remedy });
  }
  if (response.ok) return response;
  if (response.status === 401 && url !== 'console/session') onSignedOut();
  const fallback = { kind: 'unavailable', status: response.status, detail: `HTTP status ${response.status}` };
  const problem = await response.json().catch(() => fallback);
  // The Prometheus API has its own form of errors.
  if (problem.errorType)
    throw new Problem({ kind: response.status < 500 ? 'invalid' : 'timeout', detail: problem.error });
  throw new Problem({ detail: problem.message, ...problem }); // an RPC's error has a message instead of a detail
}

interface Request<O> extends Pick<Options, 'headers' | 'signal'> {
  query?: Partial<Record<ParameterOf<O>, Query[string]>>;
  body?: BodyOf<O>;
}

/** A route with a placeholder, such as `/contexts/{path}`, needs its value as `at`. */
type RequestArguments<O, R> = R extends `${string}{${string}` ? [Request<O> & { at: string }] : [Request<O>?];

/** Calls an operation of the REST API. Its route decides the types of the request and of the answer. */
export async function api<M extends Method, R extends Route<M>>(
  method: M,
  route: R,
  ...[request]: RequestArguments<Operation<M, R>, R>
): Promise<ResponseOf<Operation<M, R>>> {
  const { at = '', ...options } = (request ?? {}) as Options & { at?: string };
  const url = route.replace(/\{\w+\}/, () => encodeURIComponent(at));
  const text = await (await send(method, `api/v1${url}`, options)).text();
  return text ? parseAnswer(text) : (undefined as never);
}

/** A path or an address as the last segment of a URL. */
export const at = (resource: string, address: string) => `${resource}/${encodeURIComponent(address)}`;
