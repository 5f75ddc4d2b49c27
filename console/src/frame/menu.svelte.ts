// What the menu shows: the views that this user is offered, and of those the ones that are in use.
import { SvelteSet } from 'svelte/reactivity';
import { Resource } from '../api/resource.svelte';
import { find } from '../api/tree';
import { MINUTE } from '../format/time';
import type { Sites } from '../state/overview.svelte';
import { route } from '../state/route.svelte';
import { session } from '../state/session.svelte';
import { MENU, VIEWS, type Entry, type View } from './views';

/** The pages of one alert and of one incident stand under their lists. */
const LISTS = new Map([
  ['alert', 'alerts'],
  ['incident', 'incidents'],
]);

const KINDS = [...new Set(VIEWS.flatMap((view) => [...(view.used ?? []), ...(view.pinned?.kinds ?? [])]))];

export interface Shown extends Entry {
  tabs: View[];
  more: View[];
  pins: View[];
}

export class Menu {
  /** A kind stays until the page is loaded again, so that no entry vanishes under the pointer. */
  #found = new SvelteSet<string>();
  #sites: Sites;

  /** The ID of the view whose tab is the current one. */
  current = $derived(LISTS.get(route.view) ?? route.view);
  #all = $derived(MENU.map((entry) => this.#show(entry)));
  entries = $derived(this.#all.filter((entry) => entry.tabs.length));
  entry = $derived(this.entries.find((entry) => entry.tabs.some((view) => view.id === this.current)));
  /** The views of the entries that are not in the menu yet. Settings lists them. */
  unlisted = $derived(this.#all.flatMap((entry) => (entry.tabs.length ? [] : entry.more)));

  constructor(sites: Sites) {
    this.#sites = sites;
    new Resource((signal) => this.#findKinds(signal), MINUTE);
  }

  /** Finds out which kinds exist. Each search leaves out the kinds already found, so few are needed. */
  async #findKinds(signal: AbortSignal): Promise<void> {
    await Promise.resolve(); // what is read from here on does not restart the resource
    for (let more = true; more;) {
      const missing = KINDS.filter((kind) => !this.#found.has(kind));
      if (!missing.length) return;
      const page = await find({ kind: missing.join(), limit: 100 }, signal);
      for (const { kind = '' } of page.children) this.#found.add(kind);
      more = Boolean(page.next);
    }
  }

  #has = (kind: string): boolean =>
    this.#found.has(kind) ||
    (kind === 'link' && this.#sites.remote.length > 0) ||
    (kind === 'tenant' && Boolean(session.tenant));

  #show(entry: Entry): Shown {
    const sites = this.#sites.remote.map((site) => site.path);
    const offered = entry.views.filter((view) => view.offered?.(sites) ?? true);
    const isTab = (view: View) => !view.used || view.used.some(this.#has) || view.id === this.current;
    return {
      ...entry,
      tabs: offered.filter(isTab),
      more: offered.filter((view) => !isTab(view)),
      pins: offered.filter((view) => view.pinned?.kinds.some(this.#has)),
    };
  }
}
