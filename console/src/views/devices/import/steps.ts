// Compares the rows of an import with the devices that exist, and turns them into edits.
import type { Child, Edit } from '../../../api/types';
import { base, join, lineage, parent, title } from '../../../format/paths';
import { differences, type Stored } from '../../../forms/changes';
import { addressSetting, tagsOf } from '../devices';
import { rootOf } from '../folders';
import type { Folder, Places } from '../naming';
import type { Notes } from './notes';
import { addressOf, fold, type Listed } from './rows';

/** The host and port of a URL, and any other address as it is. This is how the device list shows it. */
export const shownAddress = (address: string) => address.replace(/^[\w.+]+:\/\/([^/?#]*).*/, '$1');

/** What a row calls its device, unless it has both a name and another label. */
function calledIn({ name, label, place }: Listed): string | undefined {
  const disagree = name && label && fold(name) !== fold(label);
  return place === 'path' || disagree ? undefined : (name ?? label);
}

/**
 * Points each row at the device that it means, if that has another path: it was moved within its node, or
 * the row has its label. Names can repeat between folders, so a row that names its folder must also have
 * the address. Labels repeat more often, so one in another folder always needs the address.
 */
export function matchDevices(listed: Listed[], present: Map<string, Child>, notes: Notes): Listed[] {
  const claimed = new Set(listed.map(({ path }) => path));
  const key = (path: string, text: string) => `${rootOf(path)} ${fold(text)}`;
  const byName = Map.groupBy(present.values(), ({ path }) => key(path, base(path)));
  const byTitle = Map.groupBy(present.values(), (device) => key(device.path, title(device)));

  function match(row: Listed): Listed {
    if (present.has(row.path)) return row;
    const unknown = { ...row, path: row.wanted ?? row.path, wanted: undefined };
    const host = shownAddress(addressOf(row) ?? '');
    const isFree = ({ path, kind }: Child) => kind === row.kind.name && !claimed.has(path);
    const hasAddress = ({ device }: Child) => (device?.address ?? '') === host;
    const isBeside = ({ path }: Child) => parent(path) === parent(row.path);

    const named = byName.get(key(row.path, base(row.path)))?.filter(isFree) ?? [];
    const titled = byTitle.get(key(row.path, calledIn(row) ?? '')) ?? [];
    const candidates = [
      host || row.place !== 'folder' ? named.filter(hasAddress) : [],
      row.place ? [] : named,
      host ? titled.filter(hasAddress).filter(isFree) : [],
      titled.filter(isBeside).filter(isFree),
    ];
    const [found, other] = candidates.find((devices) => devices.length) ?? [];
    if (other) throw new Error(`This could be ${found?.path} or ${other.path}: give its folder or its whole path`);
    if (!found) {
      const namesake = row.place ? titled.find(isBeside) : titled[0];
      if (namesake) notes.warn(row.line, `This adds another device called “${title(namesake)}”, like ${namesake.path}`);
      return unknown;
    }

    claimed.add(found.path);
    return { ...row, path: found.path, wanted: row.place && join(parent(unknown.path), base(found.path)) };
  }
  return listed.flatMap((row) => notes.attempt(row.line, () => match(row)) ?? []);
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

/** The settings of a row that may differ. An export has the address as the list shows it, which can be less. */
export function settingsToCompare(row: Listed, shown: Child): Record<string, string> {
  const isShown = (name: string, text: string) => name === addressSetting(row.kind) && text === shown.device?.address;
  return Object.fromEntries(Object.entries(row.texts).filter(([name, text]) => !isShown(name, text)));
}

/** An existing device gets only the cells that differ, and keeps its other settings and tags. */
export function toStep(row: Listed, shown: Child | undefined, stored: Stored = { settings: {} }): Step {
  const { line, path, kind, name, label, tags } = row;
  if (!shown) {
    const { texts } = row;
    if (texts.url && !texts.url.includes('://'))
      throw new Error(`A new device needs its whole URL, not only ${texts.url}`);
    const create = { kind: kind.name, label: label ?? (name === base(path) ? undefined : name), tags, texts };
    return { line, path, changes: [], edit: { path, create } };
  }
  if (shown.kind !== kind.name)
    throw new Error(`${path} is of the kind ${shown.kind}, which cannot change. Remove or rename it first`);

  const texts = settingsToCompare(row, shown);
  const differing = differences(kind.settings, { values: {}, texts }, stored);
  const relabelled = label !== undefined && label !== title(shown).trim();
  const hasExportedTags = row.tagsCell === tagsOf(shown).join(', ');
  const retagged = hasExportedTags ? [] : Object.entries(tags).filter(([key, value]) => shown.tags?.[key] !== value);
  const changes = [
    ...(relabelled ? [`Label: ${shown.label || '–'} → ${label}`] : []),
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

/** The new folders above some paths whose labels differ from their names. Others appear with their devices. */
export function foldersAbove(paths: string[], places: Places): Folder[] {
  const above = new Set(paths.flatMap(lineage));
  return [...places.added]
    .filter(([folder, label]) => label !== base(folder) && above.has(folder))
    .map(([path, label]) => ({ path, label }));
}

/** The edits of some steps, after those that create the folders of their new devices. */
export function editsOf(steps: Step[], places: Places): Edit[] {
  const created = steps.filter((step) => step.edit?.create).map(({ path }) => path);
  const folders = foldersAbove(created, places).map(({ path, label }) => ({ path, create: { kind: 'folder', label } }));
  return [...folders, ...steps.flatMap((step) => step.edit ?? [])];
}
