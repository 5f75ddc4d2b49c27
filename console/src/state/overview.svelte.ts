import { createContext } from 'svelte';
import { api } from '../api/http';
import { Resource } from '../api/resource.svelte';
import { find } from '../api/tree';
import type { Alert, Overview, Site } from '../api/types';
import { lineage, parent, within } from '../format/paths';
import { labelOf } from './labels.svelte';
import { session } from './session.svelte';

/** A site's root: the mount point of a tenant's probe, or else the path up to the first standard folder. */
const rootOf = (path: string) =>
  /^.*?\/tenants\/[^/]+\/sites\/[^/]+/.exec(path)?.[0] ??
  path.replace(/(?<=.)\/(devices|alerts|system|tenants|maintenance)(\/.*)?$/, '');

/**
 * The API gives the deepest path that holds what is visible of a site, and counts links with devices.
 * The views need the root of the site's own tree, and its devices alone.
 */
function normalized(overview: Overview): Overview {
  const links = (site: Site, status: string) =>
    overview.problems.filter((p) => p.kind === 'link' && p.node === site.name && p.status === status).length;
  const sites = overview.sites.map((site) => ({
    ...site,
    path: site.via?.length ? rootOf(site.path) : '/',
    down: site.stale ? 0 : Math.min(site.devices, site.down - links(site, 'down')),
    unknown: site.stale ? site.devices : Math.min(site.devices, site.unknown - links(site, 'unknown')),
  }));
  return { ...overview, sites };
}

/** A site's status without its alerts in maintenance. It is "maintenance" if nothing else is wrong. */
export const statusOf = (site: Site) => site.status_outside_maintenance ?? site.status;

/** The sites of the network and the state of their devices, shared by the frame and the views. */
export class Sites extends Resource<Overview> {
  all = $derived(this.value?.sites ?? []);
  remote = $derived(this.all.filter((site) => site.via?.length));
  unreachable = $derived(this.all.filter((site) => site.stale));
  #byPath = $derived(Map.groupBy(this.all, (site) => site.path));

  #systems = new Resource((signal) => find({ kind: 'node', limit: 1000 }, signal), 30_000);
  #labels = $derived(
    new Map(this.#systems.value?.children.filter((c) => c.label !== 'This node').map((c) => [parent(c.path), c.label])),
  );

  constructor() {
    super((signal) => api('GET', '/status', { signal }).then(normalized), 2000);
  }

  /** What to call a site: the label of its /system, or else the node's name. A tenant's own node is the tenant. */
  title(site: Site | undefined): string {
    if (site && session.tenant && within(session.tenant.home, site.path)) return labelOf(session.tenant.path);
    return (site && (this.#labels.get(site.path) || site.name)) ?? '';
  }

  /** The same for a node that is known by name only. */
  titleOf(node: string): string {
    return this.title(this.all.find((site) => site.name === node)) || node;
  }

  /** A warning of a query, with labels in place of the names of nodes. */
  labelled(text: string): string {
    return text.replace(/(?<=No answer from |\bnode )[^\s:,]+/g, (node) => this.titleOf(node));
  }

  /** The sites at or below a path with devices whose alerts the user does not get. */
  leftOut(path: string): Site[] {
    return this.all.filter((site) => site.alerts_left_out && (within(site.path, path) || site === this.of(path)));
  }

  /** The name of the node that an alert is about. A higher one may own it, as when the link to it is down. */
  nodeOf({ behind, path, node, via = [] }: Alert): string {
    const site = this.of(behind ?? path);
    return site && (site.via?.length ?? 0) > via.length ? site.name : node;
  }

  /** What to call that node. */
  siteOf(alert: Alert): string {
    return this.titleOf(this.nodeOf(alert));
  }

  /** The site that a path belongs to: the one that is mounted deepest above it. */
  of(path: string): Site | undefined {
    const root = lineage(path).findLast((at) => this.#byPath.has(at));
    return this.#byPath.get(root ?? '/')?.[0];
  }
}

export const [useSites, provideSites] = createContext<Sites>();
