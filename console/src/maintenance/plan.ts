// Creates one window on each node that can raise or notify an alert about some paths. A window has no
// effect on the nodes below its own, nor on the alerts that a higher tier raises itself.
// `banyan maintenance` follows the same rules.
import { api, asProblem } from '../api/http';
import { changing } from '../api/resource.svelte';
import { remove } from '../api/tree';
import type { Done, Site } from '../api/types';
import { join, within } from '../format/paths';
import { DAY, HOUR } from '../format/time';
import { iso } from '../history/period';
import { eachNode } from '../state/checks.svelte';
import { clock } from '../state/clock.svelte';
import { session } from '../state/session.svelte';

/** A node that needs a window. */
export interface Target {
  site: Site | undefined;
  /** Where its tree, or the tenant's, is on this node. */
  root: string;
  /** What the window covers, in the node's own tree. */
  paths: string[];
  /** Why the user's window would be refused there, or would have no effect. */
  obstacle: string;
}

export interface Outcome {
  target: Target;
  state: 'done' | 'queued' | 'refused' | 'unknown';
  detail: string;
}

export const DAYS = ['mon', 'tue', 'wed', 'thu', 'fri', 'sat', 'sun'];

export interface Weekly {
  days: string[];
  at: string;
  hours: number;
}

/** Without `from` it begins now, whatever the clock of each node says. */
export type Times = { from?: number; until: number } | (Weekly & { timezone: string });

function settingsOf(times: Times): Record<string, string> {
  if ('until' in times) return { ...(times.from ? { from: iso(times.from) } : {}), until: iso(times.until) };
  const { days, at, hours, timezone } = times;
  return { days: DAYS.filter((day) => days.includes(day)).join(','), at, duration: `${hours * 60}m`, timezone };
}

/** The longest that a request can be queued, less a margin for clocks. */
export const MAX_QUEUED = 7 * DAY - HOUR;

/** Windows with the same name of this form were created together. */
export const SHARED_NAME = /^\d{8}-\d{6}-[0-9a-f]{6}$/;

export function newName(): string {
  const time = iso(clock.read()).slice(0, 19).replace(/[-:]/g, '').replace('T', '-');
  return `${time}-${crypto.randomUUID().slice(0, 6)}`;
}

function obstacleAt(root: string, paths: string[], name: string): string {
  if (paths.every((path) => session.canRelated(join(root, path), 'operate'))) return '';
  if (!session.can(join(root, 'maintenance', name), 'configure'))
    return `You need the right configure on ${join(root, 'maintenance')}/**.`;
  // A window silences only the alerts that its author may operate.
  if (!paths.every((path) => session.can(join(root, 'alerts/device-down', path, 'any'), 'operate')))
    return `You need the right operate on ${join(root, 'alerts')}/**.`;
  return '';
}

/** Adds the nodes on the way to each site, of which its operator sees nothing else. */
function withRelays(sites: Site[]): Site[] {
  const known = new Set(sites.map((site) => site.path));
  return sites.flatMap((site) => {
    const relays = (site.maintenance_via ?? []).flatMap((path, i) => {
      if (!path || known.has(path)) return [];
      known.add(path);
      return [{ ...site, path, name: site.via?.[i] ?? '', via: site.via?.slice(0, i + 1), stale: undefined }];
    });
    return [...relays, site];
  });
}

/** This node comes first, and each node before those below it. */
export function targetsOf(paths: string[], sites: Site[], name: string): Target[] {
  const { tenant } = session;
  const here = sites.find((site) => !site.via?.length);
  const nodes = tenant
    ? [
        { root: tenant.home, site: sites.findLast((site) => within(tenant.home, site.path)) },
        ...sites
          .filter((site) => within(site.path, join(tenant.home, 'sites')))
          .map((site) => ({ root: site.path, site })),
      ]
    : [
        { root: '/', site: here },
        ...withRelays(sites)
          .filter((s) => s.via?.length)
          .map((site) => ({ root: site.path, site })),
      ];
  return nodes.flatMap(({ root, site }) => {
    const inside = paths.some((path) => within(root, path))
      ? ['/']
      : paths.filter((path) => within(path, root)).map((path) => join(path.slice(root === '/' ? 0 : root.length)));
    const own = inside.map((path) => join(root === tenant?.home ? tenant.path : '', path));
    return own.length ? [{ site, root, paths: own, obstacle: obstacleAt(root, inside, name) }] : [];
  });
}

/** The outcome of a request that could be queued for its node. */
export function outcomeOf({ request }: Done): Omit<Outcome, 'target'> {
  if (!request || request.fate === 'done') return { state: 'done', detail: '' };
  if (request.fate === 'unknown') return { state: 'unknown', detail: request.problem ?? '' };
  if (['failed', 'expired'].includes(request.fate)) return { state: 'refused', detail: request.problem ?? '' };
  return { state: 'queued', detail: '' };
}

export function failureOf(error: unknown): Omit<Outcome, 'target'> {
  const { kind, message, remedy } = asProblem(error);
  const state = ['offline', 'timeout', 'unknown'].includes(kind) ? 'unknown' : 'refused';
  return { state, detail: remedy ? `${message} (${remedy})` : message };
}

async function createAt(target: Target, name: string, label: string, comment: string, times: Times) {
  if (target.obstacle) return { state: 'refused' as const, detail: target.obstacle };
  const path = join(target.root, 'maintenance', name);
  const settings = { paths: target.paths.join(', '), comment, ...settingsOf(times) };
  const until = 'until' in times && times.until > clock.read() ? times.until : Infinity;
  const remote = Boolean(target.site?.via?.length);
  const query = { until: remote ? iso(Math.min(until, clock.read() + MAX_QUEUED)) : undefined };
  const done = await api('POST', '/contexts', { body: { path, kind: 'maintenance', label, settings }, query });
  const outcome = outcomeOf(done);
  if (outcome.state !== 'done' || String(done.via ?? []) === String(target.site?.via ?? [])) return outcome;
  await remove(path); // its patterns would mean something else on the node that got it
  return { state: 'refused' as const, detail: `Its export does not include ${join(target.root, 'maintenance')}.` };
}

/** One node that refuses does not stop the others. */
export async function start(targets: Target[], name: string, label: string, comment: string, times: Times) {
  const outcomes: Outcome[] = [];
  await changing(
    eachNode(targets, async (target) => {
      const outcome = await createAt(target, name, label, comment, times).catch(failureOf);
      outcomes[targets.indexOf(target)] = { target, ...outcome };
    }),
  );
  return outcomes;
}
