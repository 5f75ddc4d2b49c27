// The rows of a node's function `list`, and how they are loaded and worded.
import { asProblem } from '../../api/http';
import { ask, records } from '../../api/tree';
import { natural, valueKey } from '../../format/order';
import { join, within } from '../../format/paths';
import { duration, parseDuration } from '../../format/time';
import { quantity } from '../../format/values';
import { caption } from '../../format/words';
import { eachNode, type CheckNode } from '../../state/checks.svelte';

type Subject =
  'path' | 'device' | 'label' | 'check' | 'variable' | 'description' | 'learns' | 'plain' | 'where' | 'by_state';
type Outcome = 'state' | 'value' | 'unit' | 'alert' | 'detail';
/** Columns that an older node lacks. */
type Later = 'lost' | 'new' | 'severity' | 'strict';
type Limit = 'warning' | 'critical' | 'hysteresis' | 'threshold_unit' | 'below' | 'delay' | 'source' | 'overrides';

/** One check of one row or device. A missing number is the empty text. */
export type Check = Record<Subject | Outcome | Limit, string> &
  Partial<Record<Later, string>> & { node: CheckNode; key: string };

export interface Listing {
  /** All problems, the worst first, and then the other checks as far as they were loaded. */
  checks: Check[];
  complete: boolean;
  /** For a device: the classes of parts that no check watches. */
  unwatched: string;
  /** The nodes that gave no answer. None of their checks is listed. */
  failed: { root: string; reason: string }[];
}

export const PROBLEMS = ['critical', 'warning', 'unknown'];
export const isProblem = (check: Check) => PROBLEMS.includes(check.state);

/** Whether it is a part that was in use and is not now, such as a port that has gone down, or one that is lost. */
export const isAcceptable = (check: Check) =>
  check.lost === 'true' || (check.learns === 'true' && ['warning', 'critical'].includes(check.state));

/** The path to ask a node for: its /devices if the whole node is within `path`, and otherwise `path`. */
export const partOf = (node: CheckNode, path: string) => (within(node.root, path) ? join(node.root, 'devices') : path);

async function page(node: CheckNode, path: string, offset: string, problems: boolean, signal?: AbortSignal) {
  const results = await ask(`${node.path}:list`, { path: partOf(node, path), offset, problems: `${problems}` }, signal);
  const checks = records(results.checks).map(
    (row) => ({ ...row, node, key: `${row.path} ${row.check} ${row.variable}` }) as Check,
  );
  return {
    checks,
    unwatched: String(results.unwatched ?? ''),
    next: String(results.next) === '0' ? undefined : String(results.next),
  };
}

/** The check that stands for the built-in alert of that name. It is listed only where an override gives it a delay. */
export const DEVICE_DOWN = 'device-down';

/** One check of a device or a part. Without a variable, it is the first of its name. */
export async function checkAt(node: CheckNode, path: string, name: string, variable?: string, signal?: AbortSignal) {
  const { checks } = await page(node, path, '0', false, signal);
  return checks.find((c) => c.path === path && c.check === name && c.variable === (variable || c.variable));
}

const ORDER = [...PROBLEMS, 'ok', 'disabled', 'unused'];

/** Loads every problem at or below a path, and of the other checks only as many as are `enough`. */
export async function listChecks(
  nodes: CheckNode[],
  path: string,
  enough: (checks: Check[]) => boolean,
  signal: AbortSignal,
): Promise<Listing> {
  const found = new Map<string, Check>();
  const failed = new Map<string, string>();
  let unwatched = '';
  let paged = nodes.length > 1;
  /** Takes pages from an offset on for as long as `more` holds. Returns the offset of the rest. */
  const take = async (node: CheckNode, offset: string | undefined, problems: boolean, more: () => boolean) => {
    try {
      while (offset && !failed.has(node.root) && more()) {
        const { checks, next, unwatched: classes } = await page(node, path, offset, problems, signal);
        unwatched = classes;
        for (const check of checks) found.set(check.key, check);
        offset = next;
        paged ||= Boolean(next);
      }
    } catch (error) {
      failed.set(node.root, asProblem(error).message);
    }
    return failed.has(node.root) ? undefined : offset;
  };
  const answered = () => [...found.values()].filter((check) => !failed.has(check.node.root));

  const unfinished: CheckNode[] = [];
  for (const node of nodes) {
    if (await take(node, '0', false, () => !enough(answered()))) unfinished.push(node);
  }
  await eachNode(unfinished, (node) => take(node, '0', true, () => true));

  const complete = unfinished.every((node) => failed.has(node.root));
  // Of several pages, the rest keeps the nodes' order, so that a further page only appends.
  const rank = (check: Check) => (!paged || isProblem(check) ? ORDER.indexOf(check.state) : ORDER.length);
  const checks = answered().sort((a, b) => rank(a) - rank(b) || (!paged || isProblem(a) ? natural(a.key, b.key) : 0));
  return { checks, complete, unwatched, failed: [...failed].map(([root, reason]) => ({ root, reason })) };
}

export const nameOf = (check: Check) => (check.check ? caption(check.check) : 'All checks');

const DURATION = /^(\d+h)?(\d+m)?[\d.]+s$/;

/** What a value or a threshold is sorted by. */
export const amountKey = (text: string) =>
  valueKey(text, DURATION.test(text) ? 'duration' : Number.isFinite(Number(text)) ? 'float64' : 'string');

/** A value or a threshold with its unit. A state, such as "down", stays as it is. */
export function amount(text: string, unit: string): string {
  if (text === '') return '–';
  if (text === 'true' || text === 'false') return text === 'true' ? 'Yes' : 'No';
  if (DURATION.test(text)) return duration(parseDuration(text));
  return Number.isFinite(Number(text)) ? quantity(Number(text), unit) : text;
}

const signOf = ({ below, strict }: Check) => (strict === 'true' ? '><' : '≥≤').charAt(below === 'true' ? 1 : 0);

export const threshold = (check: Check, level: 'warning' | 'critical') =>
  check[level] && `${signOf(check)} ${amount(check[level], check.threshold_unit)}`.replaceAll(' ', '\u00a0');

/** Where the thresholds come from. If the two differ, the warning's source is first. */
export function sourceOf(check: Check): string {
  if (!check.check) return '';
  const words = check.source.split(', ').map((source) => (source === 'device' ? 'Device limit' : caption(source)));
  const other = check.overrides && !check.source.includes('override') ? ', with override' : '';
  return words.join(' / ') + other;
}
