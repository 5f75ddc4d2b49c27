// What can be picked for a dashboard's pickers, and what the URL has picked.
import { Resource } from '../../api/resource.svelte';
import { asProblem } from '../../api/http';
import { describe, find } from '../../api/tree';
import { isDevice } from '../../device/layout';
import { byTitle } from '../../format/order';
import { join, lineage, title } from '../../format/paths';
import { SECOND } from '../../format/time';
import { splitAddress } from '../../history/series';
import type { Sites } from '../../state/overview.svelte';
import { route } from '../../state/route.svelte';
import { resolve, stored, watchedBy, type Dashboard, type Picker } from './model';
import { isPlainPath, matches, pathsIn, type Choice, type Scope } from './pickers';

/** How many pages of 1,000 contexts are searched for one picker. */
const PAGES = 20;

/** The value in the URL that repeats a row for each choice. */
export const EVERY = '*';

export const paramOf = (picker: Picker) => `var-${picker.name}`;

/** The contexts that the user may see and that match. `partial` means that there may be more. */
export async function choicesOf(root: string, { pattern, contains, tags, kind }: Picker, signal: AbortSignal) {
  const query = { path: join(root, pattern.split('*')[0] ?? ''), text: contains, tags, kind, limit: 1000 };
  const all: Choice[] = [];
  let after: string | undefined;
  for (let pages = 0; pages === 0 || (after && pages < PAGES); pages++) {
    const page = await find({ ...query, after }, signal);
    for (const child of page.children) {
      const path = stored(root, child.path);
      if (isPlainPath(path) && matches(pattern, path)) all.push({ path, label: title(child) });
    }
    after = page.next;
  }
  return { all: all.sort(byTitle), partial: Boolean(after) };
}

/** By path. Equal labels are told apart by their sites, or else by their paths. */
export function namesOfChoices(all: Choice[], root: string, sites: Sites): Map<string, string> {
  const named = [...Map.groupBy(all, (one) => one.label)].flatMap(([label, same]) => {
    const places = same.length > 1 ? same.map((one) => sites.title(sites.of(resolve(root, one.path)))) : [];
    const distinct = new Set(places).size === same.length;
    return same.map(
      ({ path }, i) => [path, places.length ? `${label} · ${distinct ? places[i] : path}` : label] as const,
    );
  });
  return new Map(named);
}

/** A device that widgets name. */
export interface Shown extends Choice {
  kind: string;
}

/** The devices that a dashboard's widgets name outright, the most used first. */
export async function devicesOf({ root, widgets }: Dashboard, signal: AbortSignal): Promise<Shown[]> {
  const named = widgets.flatMap((widget) => [...watchedBy(widget), ...pathsIn(widget.query), widget.path ?? '']);
  const paths = named.map((address) => splitAddress(address)[0]).filter(isPlainPath);
  const uses = Map.groupBy(paths.flatMap(lineage), (path) => path);
  const absent = (error: unknown) =>
    ['not-found', 'denied'].includes(asProblem(error).kind) ? undefined : Promise.reject(error);
  const candidates = [...uses]
    .filter(([path]) => path.includes('/devices/'))
    .sort(([, a], [, b]) => b.length - a.length);
  const found = candidates.map(async ([path]) => {
    const context = await describe(resolve(root, path), signal).catch(absent);
    return context && isDevice(context) ? [{ path, label: title(context), kind: context.kind }] : [];
  });
  return (await Promise.all(found)).flat();
}

export class Choices {
  #dashboard: () => Dashboard | undefined = () => undefined;
  #asked = $derived(JSON.stringify([this.#dashboard()?.root, this.#dashboard()?.pickers ?? []]));

  lists: Resource<({ picker: Picker } & Awaited<ReturnType<typeof choicesOf>>)[]>;

  /** A value in the URL that is not on offer is never replaced by another: `choice` is then absent. */
  picks = $derived.by(() =>
    (this.lists.value ?? []).map((list) => {
      const asked = route.params[paramOf(list.picker)];
      const every = Boolean(list.picker.repeat) && (asked ?? EVERY) === EVERY;
      const wanted = asked === EVERY ? undefined : asked;
      return { ...list, every, wanted, choice: wanted ? list.all.find((one) => one.path === wanted) : list.all[0] };
    }),
  );

  /** Compared as text, so that a reloaded list changes no widget. */
  #picked = $derived(JSON.stringify(this.picks.flatMap((p) => (p.choice ? [[p.picker.name, p.choice]] : []))));
  scope: Scope = $derived(new Map(JSON.parse(this.#picked)));
  /** Changes when another context is picked. */
  key = $derived([...this.scope.values()].map((choice) => choice.path).join(' '));

  constructor(dashboard: () => Dashboard | undefined) {
    this.#dashboard = dashboard;
    this.lists = new Resource((signal) => {
      const [root, pickers] = JSON.parse(this.#asked) as [string, Picker[]];
      return Promise.all(pickers.map(async (one) => ({ picker: one, ...(await choicesOf(root, one, signal)) })));
    }, 60 * SECOND);
    // The default goes into the URL, so that a new context cannot replace it while the user is working.
    $effect(() => {
      const unset = this.picks.find((pick) => !route.params[paramOf(pick.picker)] && !pick.every && pick.choice);
      if (unset && route.view === 'dashboards' && route.params.path === dashboard()?.context.path)
        route.replace(route.with({ [paramOf(unset.picker)]: unset.choice?.path }));
    });
  }
}
