// Turns the rows of a spreadsheet into edits that create devices.
import { api } from '../../api/http';
import type { Edit, Kind } from '../../api/types';
import { join, slug } from '../../format/paths';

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

/** One edit for each row. It throws, naming the row, where one cannot become a device. */
export function toEdits(sheet: Sheet, targets: string[], folder: string, defaultKind: string, kinds: Kind[]): Edit[] {
  const lines = new Map<string, number>();
  return sheet.rows.map(({ line, cells }) => {
    const filled = targets
      .map((target, i) => [target, cells[i]?.trim() ?? ''] as const)
      .filter(([target, text]) => target && text);
    const { '@name': name, '@label': label, '@kind': kind = defaultKind, ...texts } = Object.fromEntries(filled);
    const segment = name && /^[\w.-]+$/.test(name) ? name : slug(name ?? label ?? '');
    if (!segment) throw new Error(`Row ${line} has no name`);
    if (lines.has(segment)) throw new Error(`Rows ${lines.get(segment)} and ${line} are both named ${segment}`);
    if (!kinds.some((k) => k.name === kind.toLowerCase()))
      throw new Error(kind ? `Row ${line}: “${kind}” is not a kind of device` : `Row ${line} has no kind: choose one`);
    lines.set(segment, line);
    return {
      path: join(folder, segment),
      create: { kind: kind.toLowerCase(), label: label ?? (name === segment ? undefined : name), texts },
    };
  });
}
