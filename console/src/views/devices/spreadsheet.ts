// Turns the rows of a spreadsheet into edits that create or update devices.
import { api, asProblem } from '../../api/http';
import type { Child, Edit, Kind } from '../../api/types';
import { base, join, segments, slug, within } from '../../format/paths';
import { parseTags } from '../../format/tags';
import { differences, type Stored } from '../../forms/changes';
import { addressSetting } from './devices';
import { rootOf } from './folders';
import { losesLetters, type Folder, type Places } from './naming';

export interface Sheet {
  columns: string[];
  rows: { line: number; cells: string[] }[];
}

/** Has the node read a CSV or Excel file. It knows the dialects that spreadsheets save. */
export async function readSheet(file: File): Promise<Sheet> {
  const url = await new Promise<string>((resolve, reject) => {
    const reader = new FileReader();
    reader.onload = () => resolve(String(reader.result));
    reader.onerror = () => reject(reader.error);
    reader.readAsDataURL(file);
  });
  return api('POST', '/spreadsheets', { body: { name: file.name, content: url.slice(url.lastIndexOf(',') + 1) } });
}

/** The sheet with its first row as a device, and columns that are named by their numbers. */
export function withoutHeader({ columns, rows }: Sheet): Sheet {
  const first = { line: (rows[0]?.line ?? 2) - 1, cells: columns };
  return { columns: columns.map((_, i) => `Column ${i + 1}`), rows: [first, ...rows] };
}

/** The device that a row describes. Empty cells are left out. */
export interface Listed {
  line: number;
  path: string;
  /** What the row says of its place, besides its name. */
  place?: 'path' | 'folder';
  /** Where the row puts a device that is somewhere else. */
  wanted?: string;
  kind: Kind;
  name?: string;
  label?: string;
  tags: Record<string, string>;
  texts: Record<string, string>;
}

/** Takes away the quotes that an export puts before what would be run as a formula. */
const unguarded = (text: string) => text.replace(/(^|[;\n])'(?=\s*[=+@-])/g, '$1');

/** Reads "critical, env=prod, floor=2". A value may have a comma, unless another KEY= follows it. */
function toTags(text: string, line: number): Record<string, string> {
  const parts = text.split(/\n|[,;]\s*(?=[^\s,;=]+\s*=)/);
  try {
    return Object.fromEntries(parts.flatMap(parseTags));
  } catch (error) {
    throw new Error(`Row ${line}: ${asProblem(error).message}. Correct it, or leave the column out`, { cause: error });
  }
}

/** The settings among the cells of a row, with the address under the name that the kind has for it. */
function toSettings(cells: Record<string, string>, kind: Kind, line: number): Record<string, string> {
  const texts: Record<string, string> = {};
  for (const [target, text] of Object.entries(cells).filter(([target]) => !target.startsWith('@'))) {
    const own = addressSetting(kind);
    if (kind.settings.some((s) => s.name === target)) texts[target] = text;
    else if (own && ['address', 'host'].includes(target)) texts[own] ??= text;
    else throw new Error(`Row ${line}: the kind ${kind.name} has no setting ${target}`);
  }
  return texts;
}

const addressOf = ({ kind, texts }: Pick<Listed, 'kind' | 'texts'>) => texts[addressSetting(kind) ?? ''];

/** One device for each row. It throws, naming the row, where one cannot become a device. */
export async function toDevices(
  sheet: Sheet,
  targets: string[],
  folder: string,
  defaultKind: string,
  kinds: Kind[],
  places: Places,
): Promise<Listed[]> {
  const lines = new Map<string, number>();
  const listed: Listed[] = [];
  for (const { line, cells } of sheet.rows) {
    const filled = Object.fromEntries(
      targets.map((target, i) => [target, cells[i]?.trim() ?? ''] as const).filter(([target, text]) => target && text),
    );
    const { '@name': name, '@kind': given = defaultKind, '@path': whole, '@folder': below = '' } = filled;
    const label = filled['@label'] && unguarded(filled['@label']);
    const kind = kinds.find((k) => k.name === given.toLowerCase());
    if (!kind)
      throw new Error(
        given ? `Row ${line}: “${given}” is not a kind of device` : `Row ${line} has no kind: choose one`,
      );
    const texts = toSettings(filled, kind, line);

    const host = addressOf({ kind, texts })?.replace(/^\w+:\/\/|\?.*/g, '');
    const folders = segments(below.replace(/^\/devices(\/|$)/, ''));
    const parent = await places.folder(whole ? rootOf(join(whole)) : folder, folders);
    const described = label ?? host ?? '';
    const text = name ?? (losesLetters(described) ? described : slug(described));
    const segment = await places.name(parent, text);
    if (!whole && !segment) throw new Error(`Row ${line} has no name`);
    const path = whole ? join(whole) : join(parent, segment);
    if (lines.has(path)) throw new Error(`Rows ${lines.get(path)} and ${line} are both named ${base(path)}`);
    lines.set(path, line);

    const place = whole ? 'path' : below ? 'folder' : undefined;
    const tags = toTags(unguarded(filled['@tags'] ?? ''), line);
    const wanted = whole && below ? join(parent, base(path)) : undefined;
    listed.push({ line, path, place, wanted, kind, name: name === segment ? undefined : name, label, tags, texts });
  }
  return listed;
}

/** The new folders above some paths whose labels differ from their names. Others appear with their devices. */
export const foldersAbove = (paths: string[], places: Places): Folder[] =>
  [...places.added]
    .filter(([folder, label]) => label !== base(folder) && paths.some((path) => within(path, folder)))
    .map(([path, label]) => ({ path, label }));

/** Puts before the steps those that create the folders of their new devices. */
export function withFolders(steps: Step[], places: Places): Step[] {
  const created = steps.filter((step) => step.edit?.create);
  const paths = created.map(({ path }) => path);
  const first = foldersAbove(paths, places).map(({ path, label }): Step => {
    const line = created.find((step) => within(step.path, path))?.line ?? 0;
    return { line, path, changes: [], edit: { path, create: { kind: 'folder', label } } };
  });
  return [...first, ...steps];
}

/**
 * Points the rows of devices that were moved to another folder of their node at where they are now.
 * Names can repeat between folders, so a row that names its folder must also have the address.
 */
export function followMoves(listed: Listed[], present: Map<string, Child>): Listed[] {
  const claimed = new Set(listed.map(({ path }) => path));
  const key = (path: string, kind = '') => [path.split('/devices/', 1)[0], base(path), kind].join(' ');
  const namesakes = Map.groupBy(present.values(), (device) => key(device.path, device.kind));

  return listed.map((row) => {
    if (present.has(row.path)) return row;
    const unknown = { ...row, path: row.wanted ?? row.path, wanted: undefined };
    const named = namesakes.get(key(row.path, row.kind.name))?.filter(({ path }) => !claimed.has(path)) ?? [];
    const host = addressOf(row)?.replace(/^\w+:\/\/([^/?#]*).*/, '$1');
    if (!host && row.place === 'folder') return unknown;
    const sameAddress = named.filter(({ device }) => device?.address === host);
    const [moved, other] = row.place || sameAddress.length ? sameAddress : named;
    if (!moved) return unknown;
    if (other) throw new Error(`Row ${row.line} could be ${moved.path} or ${other.path}: give its folder`);
    claimed.add(moved.path);
    return { ...row, path: moved.path, wanted: row.place && unknown.path };
  });
}

/** What importing a row does. A device that is as listed has no edit. */
export interface Step {
  line: number;
  path: string;
  edit?: Edit;
  changes: string[];
  /** The path that the row asks for, if the device is in another folder. */
  to?: string;
}

/** An existing device gets only the cells that differ, and keeps its other settings and tags. */
export function toStep(row: Listed, stored: Stored | undefined, shown: Child | undefined): Step {
  const { line, path, kind, name, label, tags, texts } = row;
  if (!stored && texts.url && !texts.url.includes('://'))
    throw new Error(`Row ${line}: a new device needs its whole URL, not only ${texts.url}`);
  if (!stored)
    return {
      line,
      path,
      changes: [],
      edit: { path, create: { kind: kind.name, label: label ?? name, tags, texts } },
    };
  if (stored.kind !== kind.name)
    throw new Error(
      `Row ${line}: ${path} is of the kind ${stored.kind}, which cannot change. Remove or rename it first`,
    );

  const differing = differences(kind.settings, { values: {}, texts }, stored);
  // An export has the address as the list shows it, which can be less than the setting.
  if (addressOf(row) === shown?.device?.address) differing.delete(addressSetting(kind) ?? '');
  const relabelled = label !== undefined && label !== (stored.label || base(path));
  const retagged = Object.entries(tags).filter(([key, value]) => shown?.tags?.[key] !== value);
  const changes = [
    ...(relabelled ? [`Label: ${stored.label || '–'} → ${label}`] : []),
    ...differing.values(),
    ...retagged.map(([key, value]) => `Tag ${key}=${value}`),
  ];
  const change = {
    label: relabelled ? label : undefined,
    tags: Object.fromEntries(retagged),
    texts: Object.fromEntries(Object.entries(texts).filter(([setting]) => differing.has(setting))),
  };
  const to = row.wanted === path ? undefined : row.wanted;
  return { line, path, to, changes, edit: changes.length ? { path, change } : undefined };
}
