import { Readings } from '../api/readings.svelte';
import { Resource, type Loading } from '../api/resource.svelte';
import type { Reading } from '../api/types';
import { title } from '../format/paths';
import { toneOf, type Tone } from '../format/tones';
import { caption } from '../format/words';
import type { Faults } from './faults.svelte';
import { loadTable, type PartTable } from './tables';

export interface Port {
  path: string;
  name: string;
  /** It has no cable of its own, like a VLAN, a loopback or an aggregate. */
  logical: boolean;
  /** Up, Down, Unused, Disabled and so on, or why that is not known. */
  state: string;
  /** The tone of the state. */
  tone: Tone;
  /** It was up and is down. */
  failed: boolean;
  /** Since when, if an alert says so. */
  since?: string;
  /** The state that was last read, if it is not known now. */
  last?: string;
  /** The tone of its worst problem, which may also be errors or load. */
  trouble?: Tone;
}

export const STRIP = ['oper_status', 'admin_status', 'type'];
export const TABLE = [...STRIP, 'alias', 'speed', 'in_rate', 'out_rate', 'in_error_rate', 'out_error_rate'];

const STATES = new Map([
  ['notPresent', 'Not present'],
  ['lowerLayerDown', 'Lower layer down'],
]);
const LOGICAL = new Set(
  `softwareLoopback propVirtual propMultiplexor l2vlan l3ipvlan ieee8023adLag bridge mpls tunnel mplsTunnel
  atmSubInterface aal5 ipForward other 137 222 246 247 258 272`.split(/\s+/),
);

/** A port that its administrator has shut down reports "down" like any other. */
function nameOf(oper: string, admin: unknown): string {
  if (admin === 'down' && oper !== 'up' && oper !== 'notPresent') return 'Disabled';
  return STATES.get(oper) ?? (/^\d+$/.test(oper) ? `State ${oper}` : caption(oper));
}

/** The interfaces of an SNMP device, with live values. */
export class Ports implements Loading<PartTable> {
  table: Resource<PartTable>;
  readings: Readings;
  /** Those with a connector come first. */
  all: Port[];

  constructor(folder: () => string, faults: Faults, wanted: string[]) {
    this.table = new Resource((signal) => loadTable(folder(), Infinity, signal), 10_000);
    this.readings = new Readings(() => {
      const { rows = [], columns = [] } = this.table.value ?? {};
      const names = wanted.filter((name) => columns.some((c) => c.name === name));
      return rows.flatMap(({ path }) => names.map((name) => `${path}:${name}`));
    });
    this.all = $derived(
      (this.table.value?.rows ?? [])
        .map((row) => this.#port(row.path, title(row), faults))
        .sort((a, b) => Number(a.logical) - Number(b.logical)),
    );
  }

  /** The table, once the states have arrived too. Without them, every port would look unknown. */
  get value(): PartTable | undefined {
    return this.readings.loading ? undefined : this.table.value;
  }

  get problem() {
    return this.table.problem;
  }

  #port(path: string, name: string, faults: Faults): Port {
    const get = (variable: string): Reading | undefined => this.readings.get(path, variable);
    const [oper, admin] = [get('oper_status'), get('admin_status')];
    const port = { path, name, logical: LOGICAL.has(String(get('type')?.value)), trouble: faults.tone(path) };
    const state = oper?.value ? nameOf(String(oper.value), admin?.value) : undefined;
    if (oper?.quality !== 'good' || !state) {
      return { ...port, state: caption(oper?.reason ?? 'no value'), tone: 'unknown', failed: false, last: state };
    }
    const severity = ['Up', 'Disabled', 'Dormant'].includes(state) ? undefined : faults.severity(path, 'oper_status');
    if (severity) {
      const since = faults.alertsAt(path, 'oper_status')[0]?.since;
      return { ...port, state, tone: toneOf(severity), failed: true, since };
    }
    const unused = state === 'Down' && faults.checksAt(path, 'oper_status').some((c) => c.state === 'unused');
    const tone = state === 'Up' ? 'normal' : state === 'Unknown' || state.startsWith('State') ? 'unknown' : 'off';
    return { ...port, state: unused ? 'Unused' : state, tone, failed: false };
  }
}

/** The state, with a port that has failed told apart from one that is merely down. */
export const summary = (port: Port) => (port.failed ? 'Went down' : port.state);
