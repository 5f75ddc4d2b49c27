// Which settings name contexts, and what their patterns match.
import { describe, find, isListed } from '../api/tree';
import type { Control } from '../api/types';
import { natural } from '../format/order';
import { join, lineage, parent, segments } from '../format/paths';
import { splitAddress } from '../history/series';
import { eachNode } from '../state/checks.svelte';
import { matches } from '../state/rights';
import { ownRoot } from '../state/tenant';

export interface Naming {
  noun: string;
  /** The kinds that can be chosen, separated by commas. Undefined is any. */
  kind?: string;
  single?: boolean;
  /** Whether it names variables, as PATH:NAME. */
  variables?: boolean;
  patterns?: boolean;
  /** Whether a chosen context includes all below it. A list of sites names each one. */
  below?: boolean;
}

/** How a setting names contexts that are searched for, or undefined if it does not. */
export function namingOf({ setting, syntax, kinds, list }: Control): Naming | undefined {
  const [kind, single] = [kinds?.join(','), !list];
  if (syntax === 'variables')
    return { noun: list ? 'variables' : 'a variable', variables: true, patterns: list, single };
  if (syntax === 'patterns')
    return {
      noun: kind === 'alert' ? 'alert definitions' : 'paths',
      kind,
      patterns: true,
      below: !kind && setting !== 'sites',
    };
  if (syntax === 'path') return { noun: 'a path', single };
  if (kind === 'device') return { noun: list ? 'devices' : 'a device', kind, single };
}

export const items = (text: string) =>
  text
    .split(',')
    .map((item) => item.trim())
    .filter(Boolean);

/** The root of the tree in which a setting's paths are written. A tenant writes them in its node's. */
export const treeOf = (site: string) => join(site.replace(/\/tenants\/[^/]+$/, ''));

/** Where a form finds what it offers. For a tenant's user, the tenant's home stands for its node. */
export const placeOf = (site: string) => (site === treeOf(ownRoot()) ? ownRoot() : site);

/** The root to which the paths in a form are relative. The node resolves those of a tenant. */
export const formRoot = (site: string) => (placeOf(site) === ownRoot() ? ownRoot() : treeOf(site));

/** A path on this node as the node at `root` writes it. */
export const relativeTo = (root: string, path: string) => (root === '/' ? path : path.slice(root.length) || '/');

export interface Matched {
  pattern: string;
  /** Paths or addresses on this node. */
  found: string[];
  /** False if the search stopped early, so that there may be more. */
  complete: boolean;
}

const MAX_PAGES = 5;
/** Variables are looked up context by context. */
const MAX_CONTEXTS = 40;

/** The visible contexts or variables that a pattern, or PATTERN:NAME, selects in the tree at `root`. */
export async function match(root: string, pattern: string, kind: string | undefined, signal: AbortSignal) {
  const [path, name] = splitAddress(pattern);
  if (!path.startsWith('/')) return { pattern, found: [], complete: true };
  const wanted = segments(join(root, path));
  const wild = wanted.findIndex((segment) => segment.includes('*'));
  const prefix = join(...(wild < 0 ? wanted : wanted.slice(0, wild)));
  const contexts = new Set<string>();
  let after: string | undefined;
  let pages = 0;
  do {
    const page = await find({ path: prefix, kind, after, limit: wild < 0 ? 1 : 1000 }, signal);
    // A mount point or an implied folder is only seen in the paths below it.
    for (const child of page.children.filter(isListed))
      for (const one of kind || name ? [child.path] : ['/', ...lineage(child.path)])
        if (matches(wanted, segments(one))) contexts.add(one);
    after = wild < 0 ? undefined : page.next;
  } while (after && ++pages < MAX_PAGES);
  if (!name) return { pattern, found: [...contexts], complete: !after };

  const named = new RegExp(`^${name.replace(/[^\w*]/g, '\\$&').replace(/\*+/g, '.*')}$`);
  const found: string[] = [];
  await eachNode([...contexts].slice(0, MAX_CONTEXTS), async (one) => {
    const { variables } = await describe(one, signal);
    found.push(...variables.filter((v) => named.test(v.name)).map((v) => `${one}:${v.name}`));
  });
  return { pattern, found: found.sort(), complete: !after && contexts.size <= MAX_CONTEXTS };
}

/** The folders into which devices have been sorted, at and below `root`. They need not be contexts. */
export async function deviceFolders(root: string, signal: AbortSignal): Promise<string[]> {
  const folders = new Set<string>();
  let after: string | undefined;
  do {
    const page = await find({ path: root, kind: 'device', after, limit: 1000 }, signal);
    for (const { path } of page.children) for (const folder of lineage(parent(path))) folders.add(folder);
    after = page.next;
  } while (after);
  return [...folders].filter((folder) => folder.includes('/devices/')).sort(natural);
}
