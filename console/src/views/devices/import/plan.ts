// Plans an import: checks every row, here and in a dry run at its owner, before anything is counted.
import { api, asProblem } from '../../../api/http';
import type { Edit } from '../../../api/types';
import { within } from '../../../format/paths';
import { inParallel } from '../../../forms/changes';
import { loadDevices } from '../devices';
import { entriesOf } from '../folders';
import { Places } from '../naming';
import { Notes } from './notes';
import { toDevices, type List } from './rows';
import { editsOf, matchDevices, settingsToCompare, toStep, type Step } from './steps';
import { readSettings } from './stored';
import { movesEndpoint, possibleTwins, warnOfTwins } from './twins';

/** Each row of the list is either a step or refused in the notes. No step removes anything. */
export interface Plan {
  steps: Step[];
  notes: Notes;
  places: Places;
}

/** A node reports this many refusals of a batch, as its error must fit into a gRPC trailer. */
const REPORTED = 20;
/** The rows that are checked together if there are more refusals than that. */
const PORTION = 100;

/** The steps that change something, in one batch for each node. */
export function batchesOf(steps: Step[], ownerOf: (path: string) => unknown): Step[][] {
  const edited = steps.filter((step) => step.edit);
  return [...Map.groupBy(edited, (step) => ownerOf(step.path)).values()];
}

/** Why a node refuses edits, by their index. It throws if the node says nothing about single ones. */
export type DryRun = (edits: Edit[]) => Promise<Map<number, string>>;

/**
 * Notes every refusal among the steps of one node. The node reports only its first refusals, and checks in
 * stages, so the others are sent again until it accepts them together.
 */
export async function sift(steps: Step[], places: Places, notes: Notes, dryRun: DryRun): Promise<void> {
  const remaining = () => steps.filter(({ line }) => !notes.refused.has(line));
  for (let rest = steps; rest.length; rest = remaining()) {
    const edits = editsOf(rest, places);
    const refusals = await dryRun(edits);
    if (!refusals.size) return;

    for (const [i, text] of refusals) {
      const { path = '', create } = edits[i] ?? {};
      const isFolder = create?.kind === 'folder';
      const affected = rest.filter((step) => (isFolder ? within(step.path, path) : step.path === path));
      if (!affected.length) throw new Error(text);
      for (const { line } of affected) notes.refuse(line, isFolder ? text : withoutPath(text, path));
    }

    // Sending a long list again for each 20 refusals would take quadratic time.
    if (refusals.size >= REPORTED && rest.length > PORTION) {
      const left = remaining();
      const starts = Array.from({ length: Math.ceil(left.length / PORTION) }, (_, i) => i * PORTION);
      await inParallel(starts, (start) => sift(left.slice(start, start + PORTION), places, notes, dryRun));
    }
  }
}

/** Shortens "create /devices/pump:points: …" to "points: …", since the row says which device it is. */
function withoutPath(text: string, path: string): string {
  const start = ['create', 'set'].map((verb) => `${verb} ${path}:`).find((lead) => text.startsWith(lead));
  return text.slice(start?.length).trim();
}

/** Unlike `apply`, this does not make resources refresh, which would start the plan over. */
async function refusalsOf(edits: Edit[], signal: AbortSignal): Promise<Map<number, string>> {
  try {
    await api('POST', '/edits', { body: { edits, dry_run: true }, signal });
    return new Map();
  } catch (error) {
    const { refusals } = asProblem(error);
    if (!refusals.size) throw error;
    return refusals;
  }
}

export async function planImport(list: List, ownerOf: (path: string) => unknown, signal: AbortSignal): Promise<Plan> {
  const notes = new Notes();
  const places = new Places((parent) => entriesOf(parent, signal));
  const present = new Map((await loadDevices('', signal, false)).map((device) => [device.path, device]));
  const rows = matchDevices(await toDevices(list, places, notes), present, notes);

  const compared = rows.filter((row) => {
    const shown = present.get(row.path);
    return shown && Object.keys(settingsToCompare(row, shown)).length;
  });
  const stored = await readSettings(
    compared.map(({ path }) => path),
    signal,
  );
  const checked = rows.flatMap(
    (row) => notes.attempt(row.line, () => toStep(row, present.get(row.path), stored.get(row.path))) ?? [],
  );

  await inParallel(batchesOf(checked, ownerOf), (batch) =>
    sift(batch, places, notes, (edits) => refusalsOf(edits, signal)).catch((error) => {
      const { kind, message } = asProblem(error);
      if (kind === 'offline') throw error;
      for (const { line } of batch) if (!notes.refused.has(line)) notes.refuse(line, message);
    }),
  );
  const steps = checked.filter(({ line }) => !notes.refused.has(line));

  const changed = new Map(steps.map(({ line, edit }) => [line, (edit?.create ?? edit?.change)?.texts]));
  const placed = rows.filter(({ line, kind }) => movesEndpoint(kind, changed.get(line)));
  warnOfTwins(placed, await readSettings(possibleTwins(placed, present), signal), stored, notes);
  return { steps, notes, places };
}
