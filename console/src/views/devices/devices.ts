// The rows of the Devices view: loading, filtering and export.
import { find } from '../../api/tree';
import type { Child, Kind } from '../../api/types';
import { title, within } from '../../format/paths';
import { quantity } from '../../format/values';
import { caption } from '../../format/words';

export type KeyValue = NonNullable<NonNullable<Child['device']>['values']>[number];

/** What the form for a new device offers. */
export const deviceForm = {
  noun: 'device',
  folder: '/devices',
  accepts: (kind: Kind) => Boolean(kind.device) || kind.name === 'prometheus-targets',
};

export const ADDRESS_SETTINGS = ['address', 'host', 'url', 'server'];

/** The setting that holds the address of a kind's devices. */
export const addressSetting = (kind: Kind | undefined) =>
  ADDRESS_SETTINGS.find((name) => kind?.settings.some((s) => s.name === name));

/** The worst first. */
export const STATUSES = ['down', 'critical', 'error', 'unknown', 'warning', 'ok'];

/** An MQTT device belongs to its broker: it has no settings, and only the broker can forget it. */
export const isConfigured = (device: Child) => device.kind !== 'mqtt.device';

/** Every device that matches the words. Sorting, counting and export need them all. */
export async function loadDevices(text: string, signal: AbortSignal, mqtt = true): Promise<Child[]> {
  const all: Child[] = [];
  let after: string | undefined;
  do {
    const page = await find({ devices: true, mqtt, text, after, limit: 1000 }, signal);
    all.push(...page.children);
    after = page.next;
  } while (after);
  return all;
}

export const tagsOf = (device: Child) => Object.entries(device.tags ?? {}).map(([key, value]) => `${key}=${value}`);

/** A site includes the sites below it, except for "/", which stands for this node's own devices. */
export const atSite = (path: string, own: boolean, site: string) => !site || (site === '/' ? own : within(path, site));

/** As in a selector, several values of one key are alternatives. */
export function hasTags(tags: string[]): (device: Child) => boolean {
  const wanted = [...Map.groupBy(tags, (tag) => tag.split('=', 1)[0] ?? '')];
  return ({ tags: own = {} }) =>
    wanted.every(([key, any]) => Object.hasOwn(own, key) && any.includes(`${key}=${own[key]}`));
}

const SHORT = new Map([
  ['cpu_percent', 'CPU'],
  ['memory_used_percent', 'Memory'],
  ['temperature', 'Temp.'],
  ['battery_charge', 'Battery'],
  ['battery_runtime', 'Runtime'],
  ['rtt_avg', 'RTT'],
]);

export const shortName = (name: string) => SHORT.get(name) ?? caption(name);

export function valueText({ name, value, unit, quality, reason }: KeyValue): string {
  return `${caption(name)} ${quantity(value, unit)}${quality === 'good' ? '' : ` (${reason ?? quality})`}`;
}

/** Sorts by the name of the first key value, then by its number, shifted to sort as digits. */
export function valuesKey({ device }: Child): string | undefined {
  const first = device?.values?.[0];
  return first && `${shortName(first.name)} ${(first.value + 1e9).toFixed(6)}`;
}

export function sheet(devices: Child[], siteOf: (device: Child) => string): string[][] {
  const columns: Record<string, (d: Child) => string | undefined> = {
    Device: title,
    Status: (d) => (d.status === 'ok' && d.state === 'disabled' ? d.state : d.status),
    'Stale since': (d) => d.stale,
    Site: siteOf,
    Kind: (d) => d.kind,
    Address: (d) => d.device?.address,
    Model: (d) => d.device?.model,
    'Serial number': (d) => d.device?.serial_number,
    Description: (d) => d.device?.description,
    'Key values': (d) => d.device?.values?.map(valueText).join(', '),
    Tags: (d) => tagsOf(d).join(', '),
    Path: (d) => d.path,
    'Software version': (d) => d.device?.software_version,
  };
  return [Object.keys(columns), ...devices.map((d) => Object.values(columns).map((cell) => cell(d) ?? ''))];
}
