// Turns the rows of a spreadsheet into edits that create or update devices.
import { api } from '../../api/http';
import type { Edit, Kind } from '../../api/types';
import { join, slug } from '../../format/paths';
import { differences, type Stored } from '../../forms/changes';

export interface Sheet {
  columns: string[];
  rows: { line: number; cells: string[] }[];
}

/** What a column can fill besides a setting. The @ keeps these apart from names of settings. */
export const OWN = { '@name': 'Name', '@label': 'Label', '@kind': 'Kind' };

const SYNONYMS = new Map([
  ['description', '@label'],
  ['title', '@label'],
  ['ip', 'address'],
  ['ip_address', 'address'],
  ['host', 'address'],
  ['interval', 'poll_interval'],
]);

/** Has the node read a CSV or Excel file. It knows the dialects that spreadsheets save. */
export async function readSheet(file: File): Promise<Sheet> {
  const url = await new Promise<string>((resolve, reject) => {
    const reader = new FileReader();
    reader.onload = () => resolve(String(reader.result));
    reader.onerror = () => reject(reader.error);
    reader.readAsDataURL(file);
  });
  return api('POST', 'spreadsheets', { body: { name: file.name, content: url.slice(url.lastIndexOf(',') + 1) } });
}

/** What a column probably means, by its header. Empty means that it is left out. */
export function guess(header: string, settings: string[], needsKind: boolean): string {
  const name = slug(header).replaceAll('-', '_');
  if (needsKind && ['type', 'driver'].includes(name)) return '@kind';
  const candidates = [`@${name}`, name, SYNONYMS.get(name) ?? ''];
  return candidates.find((target) => Object.hasOwn(OWN, target) || settings.includes(target)) ?? '';
}

/** The device that a row describes. Empty cells are left out. */
export interface Listed {
  line: number;
  path: string;
  kind: Kind;
  name?: string;
  label?: string;
  texts: Record<string, string>;
}

/** One device for each row. It throws, naming the row, where one cannot become a device. */
export function toDevices(
  sheet: Sheet,
  targets: string[],
  folder: string,
  defaultKind: string,
  kinds: Kind[],
): Listed[] {
  const lines = new Map<string, number>();
  return sheet.rows.map(({ line, cells }) => {
    const filled = targets
      .map((target, i) => [target, cells[i]?.trim() ?? ''] as const)
      .filter(([target, text]) => target && text);
    const { '@name': name, '@label': label, '@kind': given = defaultKind, ...texts } = Object.fromEntries(filled);
    const segment = name && /^[\w.-]+$/.test(name) ? name : slug(name ?? label ?? '');
    if (!segment) throw new Error(`Row ${line} has no name`);
    if (lines.has(segment)) throw new Error(`Rows ${lines.get(segment)} and ${line} are both named ${segment}`);
    const kind = kinds.find((k) => k.name === given.toLowerCase());
    if (!kind)
      throw new Error(
        given ? `Row ${line}: “${given}” is not a kind of device` : `Row ${line} has no kind: choose one`,
      );
    const unknown = Object.keys(texts).find((setting) => !kind.settings.some((s) => s.name === setting));
    if (unknown) throw new Error(`Row ${line}: the kind ${kind.name} has no setting ${unknown}`);
    lines.set(segment, line);
    return { line, path: join(folder, segment), kind, name: name === segment ? undefined : name, label, texts };
  });
}

/** What importing a row does. A device that is as listed has no edit. */
export interface Step {
  line: number;
  path: string;
  edit?: Edit;
  changes: string[];
}

/** An existing device gets only the cells that differ, and keeps its other settings. */
export function toStep({ line, path, kind, name, label, texts }: Listed, stored: Stored | undefined): Step {
  if (!stored)
    return { line, path, changes: [], edit: { path, create: { kind: kind.name, label: label ?? name, texts } } };
  if (stored.kind !== kind.name)
    throw new Error(
      `Row ${line}: ${path} is of the kind ${stored.kind}, which cannot change. Remove or rename it first`,
    );

  const differing = differences(kind.settings, { values: {}, texts }, stored);
  const relabelled = label !== undefined && label !== stored.label;
  const changes = [...(relabelled ? [`Label: ${stored.label || '–'} → ${label}`] : []), ...differing.values()];
  const change = {
    label: relabelled ? label : undefined,
    texts: Object.fromEntries(Object.entries(texts).filter(([setting]) => differing.has(setting))),
  };
  return { line, path, changes, edit: changes.length ? { path, change } : undefined };
}
