// Warns of rows that would monitor what a device or an earlier row of the same node already monitors.
import type { Child, Kind } from '../../../api/types';
import type { Stored } from '../../../forms/changes';
import { addressSetting } from '../devices';
import { rootOf } from '../folders';
import type { Notes } from './notes';
import { addressOf, type Listed } from './rows';
import { shownAddress } from './steps';

/** The settings that tell apart what is behind one address, such as the units of a Modbus gateway. */
const BEHIND_ADDRESS = 'unit instance network mac context_name name type topics topic stream queue resources'.split(
  ' ',
);

const DEFAULT_PORTS: Record<string, number> = { snmp: 161, modbus: 502, bacnet: 47808, dns: 53, zabbix: 10050 };

function endpointOf(path: string, kind: Kind, settings: Record<string, unknown>): string | undefined {
  const text = (name: string) => String(settings[name] ?? kind.settings.find((s) => s.name === name)?.default ?? '');
  const typed = text(addressSetting(kind) ?? '');
  if (!typed) return undefined;
  const url = typed.includes('://') ? URL.parse(typed)?.href : undefined;
  const address = url ?? typed.toLowerCase().replace(new RegExp(`:${DEFAULT_PORTS[kind.name]}$`), '');
  return JSON.stringify([rootOf(path), kind.name, address, ...BEHIND_ADDRESS.map(text)]);
}

const hostKey = (path: string, kind = '', address = '') =>
  `${rootOf(path)} ${kind} ${shownAddress(address).toLowerCase().replace(/:\d+$/, '')}`;

/** Whether some settings say where a device is. */
export const movesEndpoint = (kind: Kind, texts: Record<string, string> = {}) =>
  Object.keys(texts).some((name) => name === addressSetting(kind) || BEHIND_ADDRESS.includes(name));

/** The other devices with the kind and the host of one of the rows. Only their settings need to be read. */
export function possibleTwins(rows: Listed[], present: Map<string, Child>): string[] {
  const own = new Set(rows.map(({ path }) => path));
  const address = (row: Listed) => addressOf(row) ?? present.get(row.path)?.device?.address;
  const hosts = new Set(rows.map((row) => hostKey(row.path, row.kind.name, address(row))));
  return [...present.values()]
    .filter(
      ({ path, kind, device }) => device?.address && !own.has(path) && hosts.has(hostKey(path, kind, device.address)),
    )
    .map(({ path }) => path);
}

/** `others` has the settings of the possible twins, and `stored` those of the rows that are updates. */
export function warnOfTwins(rows: Listed[], others: Map<string, Stored>, stored: Map<string, Stored>, notes: Notes) {
  const kinds = new Map(rows.map(({ kind }) => [kind.name, kind]));
  const seen = new Map<string | undefined, string>();
  for (const [path, { kind: name = '', settings }] of others) {
    const kind = kinds.get(name);
    if (kind) seen.set(endpointOf(path, kind, settings), path);
  }

  for (const { line, path, kind, texts } of rows) {
    const endpoint = endpointOf(path, kind, { ...stored.get(path)?.settings, ...texts });
    const twin = endpoint && seen.get(endpoint);
    if (twin) notes.warn(line, `This has the same kind and endpoint as ${twin}`);
    else seen.set(endpoint, `row ${line}`);
  }
}
