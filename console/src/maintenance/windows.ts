// The current and planned windows of all tiers, and how they are ended.
import { api, asProblem } from '../api/http';
import { changing } from '../api/resource.svelte';
import { describe, find } from '../api/tree';
import type { Child, Context, KeptRequest } from '../api/types';
import { base, parent } from '../format/paths';
import { durationText, iso } from '../history/period';
import { eachNode } from '../state/checks.svelte';
import { clock } from '../state/clock.svelte';
import { failureOf, MAX_QUEUED, outcomeOf, SHARED_NAME } from './plan';

type Setting = 'paths' | 'from' | 'until' | 'at' | 'duration' | 'days' | 'timezone' | 'comment' | 'author' | 'enabled';
/** The fields that an older node lacks. */
type Later = 'ended_early' | 'in_effect' | 'next_change';

/** The window of one node. */
export type Part = Record<Setting, string> &
  Partial<Record<Later, string>> &
  Pick<Context, 'path' | 'label' | 'stale' | 'via'>;

/** The windows that were created together, and the requests about them that wait for a node. */
export interface Window {
  key: string;
  parts: Part[];
  queued: KeptRequest[];
}

export const isOver = (part: Part, now: number) => Date.parse(part.until) <= now;
export const isPlanned = (part: Part, now: number) => Date.parse(part.from) > now;

export const isInEffect = ({ parts }: Window) => parts.some((part) => part.in_effect === 'true' && !part.stale);

/** When a window starts and ends. For one that recurs, it is the present occurrence's end or the next one's start. */
export function timesOf(window: Window): { starts?: string; ends?: string } {
  const { at, from, until, next_change } = window.parts[0] ?? {};
  if (!at) return { starts: from || undefined, ends: until || undefined };
  return isInEffect(window) ? { ends: next_change || undefined } : { starts: next_change || from || undefined };
}

const keyOf = (path: string) => (SHARED_NAME.test(base(path)) ? base(path) : path);

async function queuedRequests(signal: AbortSignal) {
  const all: KeptRequest[] = [];
  for (let more = true; more;) {
    const query = { limit: 1000, after: all.at(-1)?.id };
    const page = await api('GET', '/requests', { query, signal });
    all.push(...page.requests);
    more = page.more;
  }
  return all.filter((request) => request.role === 'made');
}

/** `over` remembers the windows that have ended, which pile up and need not be read again. */
export async function loadWindows(over: Set<string>, signal: AbortSignal): Promise<Window[]> {
  const found: Child[] = [];
  let after: string | undefined;
  do {
    const page = await find({ kind: 'maintenance', limit: 1000, after }, signal);
    found.push(...page.children);
    after = page.next;
  } while (after);

  const parts: Part[] = [];
  await eachNode(found, async ({ path }) => {
    if (over.has(path)) return;
    const context = await describe(path, signal).catch((e) =>
      asProblem(e).kind === 'not-found' ? undefined : Promise.reject(e),
    );
    if (!context) return;
    const values = [...context.settings, ...context.variables];
    const settings = Object.fromEntries(values.map((s) => [s.name, String(s.value ?? '')]));
    const part = { ...settings, path, label: context.label, stale: context.stale, via: context.via } as Part;
    if (isOver(part, clock.read())) over.add(path);
    else parts.push(part);
  });
  parts.sort((a, b) => (a.via?.length ?? 0) - (b.via?.length ?? 0) || a.path.localeCompare(b.path));

  const queued = (await queuedRequests(signal)).filter(
    ({ path }) => base(parent(path)) === 'maintenance' || parts.some((part) => part.path === path),
  );
  const [partsOf, queuedOf] = [Map.groupBy(parts, (p) => keyOf(p.path)), Map.groupBy(queued, (r) => keyOf(r.path))];
  return [...new Set([...partsOf.keys(), ...queuedOf.keys()])].map((key) => ({
    key,
    parts: partsOf.get(key) ?? [],
    queued: queuedOf.get(key) ?? [],
  }));
}

/** A window that has begun is kept, with an earlier end, because availability reports read it. */
function endPart(part: Part, now: number, thisTime: boolean) {
  const query = { until: part.via?.length ? durationText(MAX_QUEUED) : undefined };
  const set = (name: string, text: string) =>
    api('PUT', '/values/{address}', { at: `${part.path}:${name}`, body: { text }, query });
  if (thisTime) return set('ended_early', [part.ended_early, iso(now)].filter(Boolean).join());
  return isPlanned(part, now) ? api('DELETE', '/contexts/{path}', { at: part.path, query }) : set('until', iso(now));
}

/** Ends or cancels a window on all its nodes. Returns the paths at which that is not done, and why. */
export async function end({ parts, queued }: Window, thisTime: boolean) {
  const now = clock.read();
  const left: { path: string; state: string; detail: string }[] = [];
  const work = async () => {
    for (const { id, path } of queued.filter((request) => request.operation === 'create' && !thisTime))
      await api('DELETE', '/requests/{id}', { at: id }).catch((error) => left.push({ path, ...failureOf(error) }));
    await eachNode(parts, async (part) => {
      const outcome = await endPart(part, now, thisTime).then(outcomeOf, failureOf);
      if (outcome.state !== 'done') left.push({ path: part.path, ...outcome });
    });
  };
  await changing(work());
  return left;
}
