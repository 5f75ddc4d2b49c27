// What the columns of a list of devices probably mean, by their headers.
import { slug } from '../../../format/paths';
import { caption } from '../../../format/words';
import { ADDRESS_SETTINGS } from '../devices';

/** What a column can fill besides a setting. The @ keeps these apart from names of settings. */
export const OWN = {
  '@name': 'Name',
  '@label': 'Label',
  '@kind': 'Kind',
  '@folder': 'Folder',
  '@path': 'Whole path',
  '@tags': 'Tags',
  '@port': 'Port of the address',
};

/** Alternative headers with their targets. One applies unless a column or an earlier entry has that target. */
const SYNONYMS: [headers: string[], target: string][] = [
  [['ip', 'ip_address', 'hostname', 'host_name', 'fqdn', 'host'], 'address'],
  [['device', 'device_name', 'hostname', 'host_name'], '@name'],
  [['title', 'description'], '@label'],
  [['interval'], 'poll_interval'],
  [['tag'], '@tags'],
];

/** The columns of an exported list that can be imported. The others are what the devices report. */
const EXPORTED = new Map([
  ['device', '@label'],
  ['label', '@label'],
  ['kind', '@kind'],
  ['path', '@path'],
  ['tags', '@tags'],
]);
const REPORTED = ['status', 'stale_since', 'site', 'model', 'serial_number', 'description', 'values', 'key_values'];

/** The target of each column. Empty means that it is left out, as is a later column with the same target. */
export function guess(headers: string[], settings: string[], needsKind: boolean): string[] {
  const names = headers.map((header) => slug(header).replaceAll('-', '_'));
  const exported = ['path', 'site', 'kind'].every((name) => names.includes(name));
  const targets = names.map((name) => {
    if (exported && (EXPORTED.has(name) || REPORTED.includes(name))) return EXPORTED.get(name) ?? '';
    if (needsKind && ['type', 'driver'].includes(name)) return '@kind';
    if (['name', 'label', 'kind'].includes(name)) return `@${name}`;
    if (settings.includes(name)) return name;
    return Object.hasOwn(OWN, `@${name}`) ? `@${name}` : '';
  });

  for (const [synonyms, target] of SYNONYMS) {
    const column = synonyms.map((name) => names.indexOf(name)).find((i) => i >= 0 && !targets[i]);
    const offered = Object.hasOwn(OWN, target) || settings.includes(target);
    if (column !== undefined && offered && !targets.includes(target)) targets[column] = target;
  }
  return targets.map((target, i) => (targets.indexOf(target) === i ? target : ''));
}

/** Gives a column a target, and takes that target from any other column. */
export const assign = (targets: string[], column: number, target: string) =>
  targets.map((other, i) => (i === column ? target : other === target ? '' : other));

export const targetTitle = (target: string) => OWN[target as keyof typeof OWN] ?? caption(target);

export const isURL = (cell = '') => /^\s*https?:\/\//i.test(cell);

/** Whether a cell cannot be the name of a column. */
export const isData = (cell: string) => isURL(cell) || /^\s*\d+(\.\d+){3}/.test(cell);

/** Whether a cell is a URL, an IP address or a host name with a domain. */
export const isAddress = (cell: string) =>
  isURL(cell) || /^\s*([\w-]+(\.[\w-]+)+(:\d+)?|\[?[\da-f]*:[\da-f]*:[\da-f:]*(\]:\d+)?)\s*$/i.test(cell);

/** The targets in a list without a header, from its first row: only the address can be told. */
export function guessByCells(cells: string[]): string[] {
  const address = cells.some(isURL) ? cells.findIndex(isURL) : cells.findIndex(isAddress);
  return cells.map((_, i) => (i === address ? 'address' : ''));
}

/** The settings that a column can fill. "address" stands for whichever holds a kind's address. */
export function settingTargets(names: string[]): string[] {
  const addressed = names.some((name) => ADDRESS_SETTINGS.includes(name));
  return [...new Set(addressed ? ['address', ...names] : names)].sort();
}
