// Reads the rows of a spreadsheet as devices.
import type { Kind, Spreadsheet } from '../../../api/types';
import { base, join, segments, slug } from '../../../format/paths';
import { parseTags } from '../../../format/tags';
import { KNOWN, TITLES } from '../../../forms/knownKinds';
import { addressSetting } from '../devices';
import { rootOf } from '../folders';
import { losesLetters, type Places } from '../naming';
import type { Notes } from './notes';

type Row = Spreadsheet['rows'][number];

/** A table, and what the user has said about it. */
export interface List {
  sheet: Spreadsheet;
  /** The role of each column. */
  targets: string[];
  /** The folder /devices of the chosen node, and that node's kinds of devices. */
  folder: string;
  kinds: Kind[];
  /** The kind of rows that name none. */
  kind: string;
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
  /** The cell that the tags come from. */
  tagsCell?: string;
  texts: Record<string, string>;
}

export const fold = (text: string) => text.normalize().toLowerCase();

const KINDS_BY_TITLE = Map.groupBy(
  [...KNOWN.map(([, name, title]) => [name, title] as const), ...TITLES],
  ([, title]) => fold(title),
);

/** What spreadsheets save in place of a value that they could not compute. */
const FORMULA_ERROR = /^#(N\/A|NV|REF!|VALUE!|NAME\?|DIV\/0!|NUM!|NULL!|BEZUG!|WERT!)$/;

/** Finds a kind by its name, or by what the console calls it. */
function toKind(text: string, kinds: Kind[]): Kind {
  if (!text) throw new Error('The kind is missing: choose one above');
  if (text === 'mqtt.device') throw new Error('A device that reports to an MQTT broker is not imported');
  const names = [fold(text), ...(KINDS_BY_TITLE.get(fold(text)) ?? []).map(([name]) => name)];
  const kind = kinds.find(({ name }) => names.includes(name));
  if (!kind) throw new Error(`“${text}” is not a kind of device`);
  return kind;
}

/** Reads "critical, env=prod, floor=2". A value may have a comma, unless another KEY= follows it. */
const toTags = (text = '') => Object.fromEntries(text.split(/\n|[,;]\s*(?=[^\s,;=]+\s*=)/).flatMap(parseTags));

/** The settings among the cells of a row, with the address under the name that the kind has for it. */
function toSettings(cells: Record<string, string>, kind: Kind, line: number, notes: Notes): Record<string, string> {
  const texts: Record<string, string> = {};
  const own = addressSetting(kind);
  for (const [target, text] of Object.entries(cells).filter(([target]) => !target.startsWith('@'))) {
    if (kind.settings.some((s) => s.name === target)) texts[target] = text;
    else if (!own || !['address', 'host'].includes(target))
      notes.refuse(line, `The kind ${kind.name} has no setting ${target}`);
    else if ((texts[own] ??= cells[own] ?? text) !== text)
      notes.warn(line, `The ${target} is left out, since the row has another ${own}`);
  }

  const [address, port] = [texts[own ?? ''], cells['@port']];
  if (own && address && port) texts[own] = notes.attempt(line, () => withPort(address, port)) ?? address;
  return texts;
}

/** Adds the port of another column to a host or a URL. */
export function withPort(address: string, port: string): string {
  if (!/^\d+$/.test(port)) throw new Error(`The port “${port}” is not a number: correct it, or leave the column out`);
  const [, scheme = '', authority = '', rest = ''] = /^(\w+:\/\/)?([^/?#]*)(.*)$/s.exec(address) ?? [];
  const isBareIPv6 = /^[^[@]*:[^[@]*:[^@]*$/.test(authority);
  const own = isBareIPv6 ? undefined : /:(\d+)$/.exec(authority)?.[1];
  if (own && own !== port) throw new Error(`The address has the port ${own}, and the column has ${port}`);
  return own ? address : `${scheme}${isBareIPv6 ? `[${authority}]` : authority}:${port}${rest}`;
}

/** The cells of a row that are used and not empty, by their targets. */
function filledCells({ cells, misfit }: Row, { sheet: { columns }, targets }: List): Record<string, string> {
  if (misfit && cells.length > columns.length)
    throw new Error('There are more cells than columns: put text that contains the separator in quotes');
  if (misfit) throw new Error('There are fewer cells than columns: a separator may be missing');

  const filled: Record<string, string> = {};
  for (const [i, target] of targets.entries()) {
    const text = target && cells[i]?.trim();
    if (text && FORMULA_ERROR.test(text))
      throw new Error(`The column “${columns[i]}” has the spreadsheet error ${text}`);
    if (text) filled[target] = text;
  }
  return filled;
}

export const addressOf = ({ kind, texts }: Pick<Listed, 'kind' | 'texts'>) => texts[addressSetting(kind) ?? ''];

async function toDevice(line: number, filled: Record<string, string>, list: List, places: Places, notes: Notes) {
  const { '@name': name, '@label': label, '@path': whole, '@folder': below = '', '@tags': tagsCell } = filled;
  const kind = notes.attempt(line, () => toKind(filled['@kind'] ?? list.kind, list.kinds));
  const tags = notes.attempt(line, () => toTags(tagsCell)) ?? {};
  if (whole && !rootOf(join(whole))) return notes.refuse(line, `“${whole}” is not a whole path like /devices/pump`);
  if (!kind) return;
  const texts = toSettings(filled, kind, line, notes);

  const host = addressOf({ kind, texts })?.replace(/^\w+:\/\/|\?.*/g, '');
  const folders = segments(below.replace(/^\/devices(\/|$)/, ''));
  const parent = await places.folder(whole ? rootOf(join(whole)) : list.folder, folders);
  const described = label ?? host ?? '';
  const segment = await places.name(parent, name ?? (losesLetters(described) ? described : slug(described)));
  if (!whole && !segment) return notes.refuse(line, 'The name is missing');

  const path = whole ? join(whole) : join(parent, segment);
  const place = whole ? 'path' : below ? 'folder' : undefined;
  const wanted = whole && below ? join(parent, base(path)) : undefined;
  return { line, path, place, wanted, kind, name, label, tags, tagsCell, texts } satisfies Listed;
}

/** One device for each row that has no problem. Of rows with the same name none counts, as either may be wrong. */
export async function toDevices(list: List, places: Places, notes: Notes): Promise<Listed[]> {
  const listed: Listed[] = [];
  for (const row of list.sheet.rows) {
    const { line } = row;
    const filled = notes.attempt(line, () => filledCells(row, list));
    const device = filled && (await toDevice(line, filled, list, places, notes));
    if (device) listed.push(device);
  }

  for (const [path, rows] of Map.groupBy(listed, (row) => row.path))
    if (rows.length > 1) for (const { line } of rows) notes.refuse(line, `These rows are all named ${base(path)}`);
  return listed.filter(({ line }) => !notes.refused.has(line));
}
