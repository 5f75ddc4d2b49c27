// Makes the same change to many devices, whichever nodes own them.
import { newBatch, type Batch } from '../../api/batch';
import { api, asProblem, type Problem } from '../../api/http';
import { apply, type Input } from '../../api/tree';
import type { Child, Edit, Kind } from '../../api/types';
import { plural } from '../../format/words';
import { differences, inParallel, readStored, type Stored } from '../../forms/changes';

export type Result = 'changed' | 'unchanged' | 'skipped' | 'denied' | 'unreachable' | 'unknown' | 'failed';

export interface Outcome {
  device: Child;
  /** Undefined until the owner has answered. */
  result?: Result;
  detail: string;
}

/** Devices in one request, which keeps it small. */
const BATCH = 500;

/** Starts the batch for editing devices, which takes a request for each owner and each BATCH of them. */
export const batchFor = (devices: Child[]) =>
  newBatch(Math.max(new Set(devices.map((device) => device.via?.join())).size, Math.ceil(devices.length / BATCH)));

const RESULTS = new Map<string, Result>([
  ['denied', 'denied'],
  ['unavailable', 'unreachable'],
  ['timeout', 'unknown'],
  ['unknown-fate', 'unknown'],
  ['offline', 'unknown'],
]);

const resultOf = (problem: Problem) => RESULTS.get(problem.kind) ?? 'failed';

function planned(device: Child, kind: Kind | undefined, input: Input, stored: Stored | undefined): Outcome {
  if (!stored) return { device, result: 'failed', detail: 'It no longer exists' };
  const specs = kind?.settings ?? [];
  const missing = Object.keys({ ...input.values, ...input.texts }).find((name) => !specs.some((s) => s.name === name));
  if (missing) return { device, result: 'skipped', detail: `The kind ${stored.kind} has no setting ${missing}` };
  return { device, detail: [...differences(specs, input, stored).values()].join(', ') };
}

/** Gives at least one of the devices its result. */
async function send(batch: Outcome[], { values, texts }: Input, dryRun: boolean, headers: Batch): Promise<void> {
  const edits = batch.map(({ device }) => ({ path: device.path, change: { settings: values, texts } }));
  try {
    await api('POST', '/edits', { body: { edits, dry_run: dryRun }, headers: dryRun ? {} : headers() });
    for (const one of batch) one.result = one.detail ? 'changed' : 'unchanged';
  } catch (error) {
    const problem = asProblem(error);
    const refused = batch.filter((_, i) => problem.refusals.has(i));
    for (const [i, one] of batch.entries()) {
      if (refused.length && !problem.refusals.has(i)) continue;
      // A refusal begins with the operation and the path, which the row shows already.
      const reason = problem.refusals.get(i)?.replace(/^(set \S+: )+/, '');
      one.detail = reason ?? problem.message;
      // The problem's kind describes only its first refusal.
      if (!reason || one === refused[0] || reason === refused[0]?.detail) one.result = resultOf(problem);
      else one.result = reason.startsWith('denied') ? 'denied' : 'failed';
    }
  }
}

/**
 * Sends a batch to each owner, and again without the devices that it refuses. What seems unchanged
 * is sent too, since this node's copy may be out of date.
 */
export async function changeAll(devices: Child[], kinds: Kind[], input: Input, dryRun: boolean): Promise<Outcome[]> {
  const stored = await readStored(devices.map((device) => device.path));
  const kindOf = (device: Child) => kinds.find((kind) => kind.name === device.kind);
  const outcomes = devices.map((device) => planned(device, kindOf(device), input, stored.get(device.path)));
  const batch = batchFor(outcomes.filter((one) => !one.result).map((one) => one.device));

  await inParallel([...Map.groupBy(outcomes, ({ device }) => device.via?.join()).values()], async (owned) => {
    for (let open = owned; (open = open.filter((one) => !one.result)).length;) {
      await send(open.slice(0, BATCH), input, dryRun, batch);
    }
  });
  return outcomes;
}

/**
 * Makes one edit to each device that is not in `done`, and adds it there. A batch goes to one owner,
 * so a site that fails does not hold back the others.
 */
export async function editAll(
  devices: Child[],
  edit: Omit<Edit, 'path'>,
  siteOf: (device: Child) => string,
  done = new Set<string>(),
  batch = batchFor(devices),
): Promise<void> {
  const failures: string[] = [];
  const open = devices.filter(({ path }) => !done.has(path));
  for (const owned of Map.groupBy(open, (device) => device.via?.join()).values()) {
    try {
      for (let first = 0; first < owned.length; first += BATCH) {
        const edits = owned.slice(first, first + BATCH).map(({ path }) => ({ path, ...edit }));
        await apply(edits, false, batch);
        for (const { path } of edits) done.add(path);
      }
    } catch (error) {
      failures.push(`${owned[0] && siteOf(owned[0])}: ${asProblem(error).message}`);
    }
  }
  if (failures.length)
    throw new Error(`Confirmed for ${done.size} of ${plural(devices.length, 'device')}. ${failures.join('. ')}`);
}
