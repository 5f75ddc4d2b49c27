// The labels of contexts that the console knows only by their paths, as in queries and alerts.
import { api } from '../api/http';
import { children } from '../api/tree';
import { base, lineage, parent } from '../format/paths';
import { MINUTE } from '../format/time';

const MAX = 50_000;
/** How many requests run at once. The limit keeps the connection free for what the user waits for. */
const PARALLEL = 4;
/** From this number of wanted labels in one folder, listing it is cheaper than asking for each. */
const LISTED = 20;

const known = new Map<string, { label: string; kind?: string; asked: number }>();
/** The paths whose labels are still to be fetched, by folder. */
const wanted = new Map<string, Set<string>>();
let version = $state(0);
let running = 0;
let announcing = false;

/** The label of a context, fetched on first use. Until then, and without one, it is its name. */
export function labelOf(path: string): string {
  void version;
  const entry = known.get(path) ?? { label: '', asked: -Infinity };
  if (path && performance.now() - entry.asked > 5 * MINUTE) {
    if (known.size >= MAX) known.clear();
    entry.asked = performance.now();
    known.set(path, entry);
    const folder = parent(path);
    wanted.set(folder, (wanted.get(folder) ?? new Set<string>()).add(path));
    if (running < PARALLEL) void work();
  }
  return shownLabel(path, entry.label) || base(path);
}

function kindOf(path: string): string {
  labelOf(path);
  return known.get(path)?.kind ?? '';
}

/** The kinds of parts have a dot, as in snmp.interfaces. What is behind a broker is a device in its own right. */
const isPart = (kind: string) => kind.includes('.') && !kind.startsWith('mqtt.');

/** The label of a context, after that of its device if it is a part: "db01 · /var". */
export function fullLabelOf(path: string): string {
  const isOwner = (kind: string) => !['', 'folder'].includes(kind) && !isPart(kind);
  const device = isPart(kindOf(path)) && lineage(parent(path)).findLast((above) => isOwner(kindOf(above)));
  return device ? `${labelOf(device)} · ${labelOf(path)}` : labelOf(path);
}

/** A node calls its own context "This node", which is wrong on the tiers above. */
export function shownLabel(path: string, label = ''): string {
  return label === 'This node' && path !== '/system' ? 'The node' : label;
}

async function work(): Promise<void> {
  running++;
  await Promise.resolve(); // for the other paths of the same view
  for (const [folder, paths] of wanted) {
    if (paths.size >= LISTED) {
      wanted.delete(folder);
      // A user may see contexts but not their folder.
      await list(folder, paths).catch(() => {});
    }
    for (const path of paths) {
      paths.delete(path);
      await api('GET', '/settings/{path}', { at: path }).then(
        ({ label, kind }) => learn(path, label, kind),
        () => {}, // gone, or not visible: the name will do
      );
    }
    if (wanted.get(folder) === paths) wanted.delete(folder);
  }
  running--;
}

/** Lists a folder for as long as that is worth it, and removes the paths that it finds. */
async function list(folder: string, paths: Set<string>): Promise<void> {
  let after: string | undefined;
  do {
    const page = await children(folder, { after });
    for (const child of page.children) if (paths.delete(child.path)) learn(child.path, child.label, child.kind);
    after = page.next;
  } while (after && paths.size >= LISTED);
}

/** Every view that shows labels is drawn again, so several labels are announced together. */
function learn(path: string, label = '', kind?: string): void {
  const entry = known.get(path);
  if (!entry || (entry.label === label && entry.kind === kind)) return;
  entry.label = label;
  entry.kind = kind;
  if (announcing) return;
  announcing = true;
  setTimeout(() => {
    announcing = false;
    version++;
  }, 30);
}
