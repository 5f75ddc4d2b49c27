import { createContext } from 'svelte';
import { api } from '../api/http';
import { Resource } from '../api/resource.svelte';
import { find } from '../api/tree';
import type { Overview, Site } from '../api/types';
import { parent, within } from '../format/paths';

/** The sites of the network and the state of their devices, shared by the frame and the views. */
export class Sites extends Resource<Overview> {
  all = $derived(this.value?.sites ?? []);
  remote = $derived(this.all.filter((site) => site.via?.length));
  unreachable = $derived(this.all.filter((site) => site.stale));

  #systems = new Resource((signal) => find({ kind: 'node', limit: 1000 }, signal), 30_000);
  #labels = $derived(
    new Map(this.#systems.value?.children.filter((c) => c.label !== 'This node').map((c) => [parent(c.path), c.label])),
  );

  constructor() {
    super((signal) => api('GET', 'status', { signal }), 2000);
  }

  /** What to call a site: the label of its /system, or else the node's name. */
  title(site: Site | undefined): string {
    return (site && (this.#labels.get(site.path) || site.name)) ?? '';
  }

  /** The same for a node that is known by name only. */
  titleOf(node: string): string {
    return this.title(this.all.find((site) => site.name === node)) || node;
  }

  /** The site that a path belongs to: the one that is mounted deepest above it. */
  of(path: string): Site | undefined {
    return this.all.filter((site) => within(path, site.path)).sort((a, b) => b.path.length - a.path.length)[0];
  }
}

export const [useSites, provideSites] = createContext<Sites>();
