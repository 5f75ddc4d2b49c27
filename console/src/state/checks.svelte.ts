import { createContext } from 'svelte';
import { Resource } from '../api/resource.svelte';
import { describe, find } from '../api/tree';
import type { Child } from '../api/types';
import { join, parent, within } from '../format/paths';
import { MINUTE } from '../format/time';

/** A node that runs checks, or a tenant, which has its own. */
export interface CheckNode {
  /** Its /checks, which has the functions, and below it the overrides. */
  path: string;
  root: string;
  /** Whether its checks notify nobody. */
  quiet?: boolean;
}

/** What to call it, given the title of its site. */
export function titleOf(node: CheckNode, site: string): string {
  const tenant = /\/tenants\/([^/]+)$/.exec(node.root)?.[1];
  return tenant ? `tenant ${tenant}` : site || node.root;
}

/** With more nodes than this, one that notifies is asked again only every five minutes. */
const FEW = 20;
const PARALLEL = 4;

/** Runs `work` for each node, a few at a time. */
export async function eachNode<T>(nodes: T[], work: (node: T) => Promise<unknown>): Promise<void> {
  const queue = [...nodes];
  const worker = async () => {
    for (let node = queue.shift(); node; node = queue.shift()) await work(node);
  };
  await Promise.all(Array.from({ length: PARALLEL }, worker));
}

async function load(notifying: Record<string, number>, signal: AbortSignal): Promise<CheckNode[]> {
  const found: Child[] = [];
  let after: string | undefined;
  do {
    const page = await find({ kind: 'checks', limit: 1000, after }, signal);
    found.push(...page.children);
    after = page.next;
  } while (after);
  const nodes = found.map(({ path }): CheckNode => ({ path, root: parent(path) }));
  const due = nodes.filter(
    ({ path }) => nodes.length <= FEW || performance.now() - (notifying[path] ?? -Infinity) > 5 * MINUTE,
  );
  await eachNode(due, async (node) => {
    // The setting may be hidden. The node's checks can still be listed, and its alerts are marked.
    const info = await describe(node.path, signal).catch(() => undefined);
    const value = (name: string) => info?.settings.find((setting) => setting.name === name)?.value;
    node.quiet = value('notify') === false;
    notifying[node.path] = value('notify') === true ? performance.now() : -Infinity;
  });
  return nodes;
}

/** The nodes of all tiers whose checks the user can see, shared by the frame and the views. */
export class CheckNodes extends Resource<CheckNode[]> {
  quiet = $derived(this.value?.filter((node) => node.quiet) ?? []);

  constructor() {
    const notifying = {};
    super((signal) => load(notifying, signal), 15_000);
  }

  /** The nodes that have devices at or below a path. */
  at(path: string): CheckNode[] {
    return this.value?.filter(({ root }) => within(root, path) || within(path, join(root, 'devices'))) ?? [];
  }
}

export const [useCheckNodes, provideCheckNodes] = createContext<CheckNodes>();
