// Optional polish for generated forms. A kind that is not mentioned here still gets a full form.
import { ask, children, records } from '../api/tree';
import type { FieldSpec } from '../api/types';
import { base, join } from '../format/paths';
import { SEVERITIES } from '../format/tones';
import { RIGHTS } from '../state/rights';
import { session } from '../state/session.svelte';

const words = (text: string) => text.split(' ');

/** Settings that are shown first, in this order. The others are folded away when adding. */
const ESSENTIAL = words(
  'sites file profiles address host url broker server listen path program profile preset version community formulas watch query when warning_at critical_at direction hysteresis clear channel severity ' +
    'message paths related from until to personal tls username password roles rules links link right count window points poll_interval',
);

const OF_PROVIDER = words('issuer client_id client_secret redirect_url groups');
const OF_SINK = words('data directory address tls username password database table topic subject start');

/** Replaces ESSENTIAL for these kinds. */
const OF_KIND = new Map([
  ['mqtt-broker', words('listen listen_tls profiles')],
  ['desk', words('preset url token username password project automatic severity')],
  ['incident-policy', words('severity paths group_by group_outages within title owner procedure')],
  ['push', words('profile stale_after offline_after')],
  ['opcua', words('url security server_fingerprint user password profile')],
  ['bacnet', words('instance address alarms')],
  ['coap', words('url resources profile psk_identity psk poll_interval')],
  ['sql', words('url user password tls profile poll_interval')],
  ['prometheus-targets', words('static_configs files url metrics_path params relabel_configs profile poll_interval')],
  ['meter-change', words('meter time old_reading new_reading')],
  ['meter-type', words('paths variables meter_type interval reset_time timezone')],
  ['amqp', words('url queue user password store_as')],
  ['kafka', words('address topic group start tls username password')],
  ['nats', words('address stream group start tls username password')],
  ['heartbeat', words('url secret_url channel route interval')],
  ['xmpp', words('username password to rooms personal server')],
  ['rota', words('users shift start timezone')],
]);

/** Settings that the node writes itself. */
const INTERNAL = words(
  'renewed author principal builtin roots hash invitation invitation_attempt peer_epoch peer_restores peer_left peer_members rota:overrides',
);

export const MULTILINE = words(
  'ca client_ca push_ca certificate key client_certificate client_key nats-sink:credentials template text body headers script points_yaml widgets formulas file procedure:steps desk:fields desk:resolve_fields device-profile:source sql:queries secret_macros ' +
    'static_configs relabel_configs metric_relabel_configs source_ca prometheus-targets:params prometheus-targets:url nats:credentials',
);
export const CODE = words(
  'formulas query when clear unless where watch paths definitions template on_raise on_clear on_escalate',
);

const EXAMPLES = new Map([
  ['watch', '/devices/*:temperature'],
  ['clear', 'value < 75'],
  ['warning_at', '80'],
  ['critical_at', '90'],
  ['formulas', 'power [kW] = sum(values("/devices/*:power"))'],
  ['meter', '/devices/main-meter:energy'],
  ['meter-type:variables', 'energy_today'],
  ['procedure:steps', 'Stop the pump => set {path}:setpoint 0'],
  ['opcua:url', 'opc.tcp://plc.example.org:4840'],
  ['bacnet:instance', '1234'],
  ['bacnet:address', '192.0.2.10'],
  ['bacnet:objects', 'analog-*, binary-output-3'],
  ['coap:url', 'coaps://sensor.example.org'],
  ['coap:resources', '/sensors/temp, /battery'],
  ['sql:url', 'postgres://db.example.org/postgres'],
  ['amqp:url', 'amqps://broker.example.org'],
  ['kafka:address', 'kafka.example.org:9093'],
  ['nats:address', 'nats.example.org:4222'],
  ['nats:subject', 'logs.>'],
  ['xmpp:username', 'banyan@example.org'],
  ['xmpp:server', 'chat.example.org:5222'],
  ['static_configs', '- targets: [web1:9100, web2:9100]'],
  ['prometheus-targets:params', 'module: [http_2xx]'],
  ['relabel_configs', '- {source_labels: [__address__], target_label: instance}'],
  ['rate_limit', '10/1m'],
  ['console_url', 'https://banyan.example.org'],
  ['subnet', '10.0.4.0/24'],
  ['server', 'mail.example.org:587'],
  ['schedule', 'mon-fri 08:00-18:00'],
  ['escalate', '15m /channels/on-call'],
]);

const BROKER_EXAMPLES = new Map([
  ['listen', '127.0.0.1:1883'],
  ['listen_tls', '0.0.0.0:8883'],
  ['profiles', 'plant/+=press'],
]);

const isReport = (kind: string) => kind === 'table' || kind.endsWith('-report');
const isStream = (kind: string) => kind === 'kafka' || kind === 'nats';

const REPORT_EXAMPLES = new Map([
  ['schedule', '0 6 * * mon'],
  ['variables', 'power, energy'],
  ['where', 'value > 80'],
  ['up', 'value < 8'],
  ['group_by', 'node'],
  ['sort', '-power'],
  ['query', 'max by (node) (max_over_time(cpu_percent[$__interval]))'],
]);

export function placeholder(spec: FieldSpec, kind: string): string {
  if (isReport(kind) && REPORT_EXAMPLES.has(spec.name)) return `e.g. ${REPORT_EXAMPLES.get(spec.name)}`;
  if (kind === 'task' && spec.name === 'schedule') return 'e.g. 0 6 * * mon';
  if (kind === 'mqtt-broker' && BROKER_EXAMPLES.has(spec.name)) return `e.g. ${BROKER_EXAMPLES.get(spec.name)}`;
  if (kind === 'alert' && spec.name === 'when') return 'e.g. value > 80';
  const example =
    EXAMPLES.get(`${kind}:${spec.name}`) ??
    EXAMPLES.get(spec.name)?.replace(/\/(?=devices|channels)/, `${session.tenant?.path ?? ''}/`) ??
    { duration: '30s, 5m, 2h', time: '2030-01-31T18:00:00Z' }[spec.type];
  return example ? `e.g. ${example}` : '';
}

export function arrange<T extends FieldSpec>(specs: T[], kind = ''): { first: T[]; rest: T[] } {
  const shown = specs.filter((s) => !INTERNAL.includes(s.name) && !INTERNAL.includes(`${kind}:${s.name}`));
  // The few settings of a report are all essential, and in a useful order.
  if (['format', 'schedule'].every((name) => shown.some((s) => s.name === name))) return { first: shown, rest: [] };
  const has = (name: string) => specs.some((s) => s.name === name);
  if (has('on_event')) return { first: [], rest: shown }; // a task opens in its editor
  const essential =
    OF_KIND.get(kind) ?? (has('redirect_url') ? OF_PROVIDER : has('data') && has('start') ? OF_SINK : ESSENTIAL);
  const first = essential.flatMap((name) => shown.filter((s) => s.name === name));
  const rest = shown.filter((s) => !first.includes(s));
  return rest.length <= 1 || first.length === 0 ? { first: [...first, ...rest], rest: [] } : { first, rest };
}

const METER_TYPES = words('rising daily session net interval-end interval-start power');

/** The values of a setting that has a closed set of them. */
export function choices(spec: Pick<FieldSpec, 'name'>, kind = ''): string[] | undefined {
  if (spec.name === 'right') return RIGHTS;
  if (isReport(kind) && spec.name === 'step') return words('hour day week month none');
  if (isReport(kind) && spec.name === 'format') return words('pdf xlsx csv html');
  if (isReport(kind) && spec.name === 'meter_type') return ['auto', ...METER_TYPES];
  if (kind === 'meter-type' && spec.name === 'meter_type') return METER_TYPES;
  if (spec.name === 'severity') return kind === 'alert' ? [...SEVERITIES, 'event'] : SEVERITIES;
  if (kind === 'alert' && spec.name === 'direction') return words('above below');
  if (kind === 'opcua' && spec.name === 'security') return words('encrypt sign none');
  if (kind === 'bacnet' && spec.name === 'alarms') return words('read register off');
  if (kind === 'amqp' && spec.name === 'store_as') return words('events values');
  if (isStream(kind) && spec.name === 'format') return words('auto json syslog text');
  if (isStream(kind) && spec.name === 'start') return words('oldest now');
  if (kind === 'xmpp' && spec.name === 'tls') return words('starttls tls');
  if (kind.endsWith('-sink') && spec.name === 'data') return words('events alerts history alert-log');
  if (kind.endsWith('-sink') && spec.name === 'start') return words('oldest now');
  if (kind.startsWith('kafka') && spec.name === 'mechanism') return words('scram-sha-512 scram-sha-256 plain');
  if (kind === 'email' && spec.name === 'tls') return words('starttls tls none');
  if (kind === 'desk' && spec.name === 'preset') return words('servicenow jira zammad redmine');
  if (kind === 'webhook' && spec.name === 'preset') return words('banyan slack teams telegram ntfy pagerduty twilio');
}

/** Likely values of a setting that names something else at the same node. */
export async function suggestions(name: string, kind: string, site: string): Promise<string[]> {
  const names = async (folder: string) => (await children(join(site, folder))).children.map((c) => base(c.path));
  if (name === 'channel' || name === 'fallback')
    return (await names('channels')).map((n) => `${session.tenant?.path ?? ''}/channels/${n}`);
  if (isReport(kind) && name === 'period')
    return words('24h 7d 30d today yesterday this-week last-week this-month last-month this-year');
  if (kind === 'heartbeat' && name === 'route') return (await names('routes')).map((n) => `/routes/${n}`);
  if (kind === 'incident-policy' && name === 'group_by') return words('cause site definition');
  if (name === 'procedure') return (await names('procedures')).map((n) => `/procedures/${n}`);
  if (name === 'roles') return names('roles');
  if (name === 'link' || name === 'links') return names('links');
  if (name === 'timezone') return Intl.supportedValuesOf('timeZone');
  if (name !== 'profile') return [];
  const profiles = records((await ask(`${join(site, 'devices')}:profiles`)).profiles);
  return profiles.filter((p) => p.kind === kind).map((p) => p.name ?? '');
}
