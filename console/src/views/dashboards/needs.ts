// The paths that a display must be allowed to see, to show a dashboard.
import { asProblem } from '../../api/http';
import { describe } from '../../api/tree';
import { join, parent, segments } from '../../format/paths';
import { labelValues } from '../../history/prometheus';
import { confined, selectorsOf } from '../../history/promql';
import { splitAddress } from '../../history/series';
import { dashboardOf, resolve, watchedBy, type Dashboard, type Widget } from './model';
import { fillPath, matches } from './pickers';

/** Beyond this many contexts, their folders stand for them. A display has at most 100 paths. */
const LISTED = 20;

export interface Needs {
  /** The dashboards themselves, and the pictures of their plans. */
  own: string[];
  /** What their widgets show. */
  shown: string[];
}

const absent = (error: unknown) =>
  ['not-found', 'denied', 'invalid'].includes(asProblem(error).kind) ? undefined : Promise.reject(error);

/** Whether one of a display's paths, each of which includes all below it, includes another. */
export const includes = (paths: string[], path: string) => paths.some((one) => matches(join(one, '**'), path));

/** Leaves out the paths that others include. */
export function minimal(paths: string[]): string[] {
  const all = [...new Set(paths)];
  return all.filter((path) => !all.some((other) => other !== path && includes([other], path)));
}

/** Replaces the deepest paths by their folders until few are left. It never arrives at the root. */
function condensed(paths: string[]): string[] {
  const depth = Math.max(...paths.map((path) => segments(path).length));
  if (paths.length <= LISTED || depth === 1) return paths;
  return condensed(minimal(paths.map((path) => (segments(path).length === depth ? parent(path) : path))));
}

/** The contexts whose series a query selects now. A scraped or pushed series counts as its source. */
async function selectedBy(query: string, signal?: AbortSignal): Promise<string[]> {
  const found = selectorsOf(query).map(async (selector) => {
    const sources = await labelValues('banyan_source', selector, signal).catch(absent);
    return sources?.length ? sources : ((await labelValues('path', selector, signal).catch(absent)) ?? []);
  });
  return (await Promise.all(found)).flat();
}

/** What a widget about an area shows of it. Of a whole node, that is only its alerts or its devices. */
function areaOf({ type, path = '/' }: Widget): string[] {
  if (!['alerts', 'status', 'map'].includes(type)) return [];
  if (path !== '/') return [path];
  return [type === 'alerts' ? '/**/alerts' : '/**/devices'];
}

async function shownBy({ root, pickers, widgets }: Dashboard, signal?: AbortSignal): Promise<string[]> {
  // A picker may stand for anything that its pattern matches, and so may a segment with its placeholder.
  const patterns = new Map(pickers.map(({ name, pattern }) => [name, { path: pattern, label: '' }]));
  const widened = (path: string) => fillPath(path, patterns).replace(/[^/*]+\*[^/]*|\*[^/*]+/g, '*');
  const named = [
    ...pickers.map(({ pattern }) => pattern),
    ...widgets.flatMap(watchedBy).map((address) => splitAddress(address)[0]),
    ...widgets.flatMap(areaOf),
  ];
  const queries = widgets.flatMap(({ query }) => (query ? [selectedBy(confined(query, root), signal)] : []));
  return [...named.map((path) => join(root, widened(path))), ...(await Promise.all(queries)).flat()];
}

/** Only site plans count, because these paths are added without asking. */
async function picturesOf({ root, widgets }: Dashboard, signal?: AbortSignal): Promise<string[]> {
  const plans = widgets.flatMap((w) => (w.type === 'plan' && w.path ? [resolve(root, w.path)] : []));
  const found = await Promise.all(plans.map((plan) => describe(plan, signal).catch(absent)));
  return found.flatMap((plan) => (plan?.kind === 'site-plan' ? [plan.path] : []));
}

/** What some dashboards need. One that cannot be read needs only its own path: it may not exist yet. */
export async function needsOf(paths: string[], signal?: AbortSignal): Promise<Needs> {
  const own = [...paths];
  const shown: string[] = [];
  for (const path of paths) {
    const context = await describe(path, signal).catch(absent);
    if (context?.kind !== 'dashboard') continue;
    const dashboard = dashboardOf(context);
    own.push(...(await picturesOf(dashboard, signal)));
    shown.push(...(await shownBy(dashboard, signal)));
  }
  return { own: minimal(own), shown: condensed(minimal(shown)) };
}
