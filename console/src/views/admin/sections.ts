// The views that Section draws. Most are a folder of contexts, described here and listed by Collection.
import CreateDialog from '../../forms/CreateDialog.svelte';
import type { Draft } from '../../forms/draft';
import { within } from '../../format/paths';
import { loadDialog, openDialog } from '../../state/overlays.svelte';
import { route } from '../../state/route.svelte';
import { session } from '../../state/session.svelte';
import type { IconName } from '../../ui/icons';
import { deviceForm } from '../devices/devices';

export interface CollectionSpec {
  folder: string;
  noun: string;
  icon: IconName;
  /** The kinds that "Add" offers. By default they are those that the node says belong into the folder. */
  kinds?: string[];
  /** Settings and variables to show for each context. */
  columns: string[];
  empty?: string;
  /** What the form for a new one starts with. */
  preset?: Record<string, Draft>;
}

export interface Section {
  title: string;
  about: string;
  /** The path and the right that it takes to see the section. Without a path, the right may be anywhere. */
  needs?: [string, string];
  /** Whether it can show another node. */
  remote?: boolean;
  collection?: CollectionSpec;
}

const folder = (title: string, about: string, collection: CollectionSpec, right = 'configure'): Section => ({
  title,
  about,
  needs: [collection.folder, right],
  remote: right !== 'administer',
  collection,
});

const administered = (title: string, about: string, path = '/system'): Section => ({
  title,
  about,
  needs: [path, 'administer'],
});

const DEFINITIONS: CollectionSpec = {
  folder: '/alerts',
  noun: 'alert definition',
  icon: 'alerts',
  kinds: ['alert'],
  columns: ['severity', 'enabled', 'watch', 'when'],
  empty: 'Devices come with checks, and the node has built-in alerts. Add a definition for anything else.',
};

const ALL = {
  definitions: folder('Alert definitions', 'Your own conditions on values or events.', DEFINITIONS),
  'built-in': {
    title: 'Built-in alerts',
    about: 'What every node watches without being told. Select one to change it or to switch it off.',
    needs: ['/alerts', 'configure'],
    remote: true,
  },
  'incident-policies': folder('Incident policies', 'Which alerts open an incident, and which belong together.', {
    folder: '/incident-policies',
    noun: 'incident policy',
    icon: 'incidents',
    kinds: ['incident-policy'],
    columns: ['enabled', 'severity', 'group_by', 'within', 'procedure', 'problem'],
  }),
  procedures: folder('Procedures', 'Checklists for incidents. A step can offer a command.', {
    folder: '/procedures',
    noun: 'procedure',
    icon: 'procedure',
    kinds: ['procedure'],
    columns: ['steps'],
  }),

  channels: folder('Channels', 'Where notifications go: mail, chat, a phone or a pager.', {
    folder: '/channels',
    noun: 'channel',
    icon: 'channel',
    columns: ['state', 'delivered', 'failed', 'queued', 'last_delivery', 'detail'],
    empty: 'Nobody is notified until you add one. A route then decides which alerts use it.',
  }),
  routes: folder('Routes', 'Which alerts go to which channel, when, and whom to escalate to.', {
    folder: '/routes',
    noun: 'route',
    icon: 'route',
    kinds: ['route'],
    columns: ['channel', 'severity', 'enabled', 'notifications', 'schedule', 'paths'],
  }),
  desks: folder('Service desks', 'Where incidents become tickets, whose state and comments come back.', {
    folder: '/desks',
    noun: 'service desk',
    icon: 'desk',
    kinds: ['desk'],
    columns: ['state', 'preset', 'tickets', 'failing', 'url', 'detail'],
  }),

  removed: {
    title: 'Recently removed',
    about: 'Devices and folders that you can restore.',
    needs: ['', 'configure'],
    remote: true,
  },
  profiles: folder('Device profiles', 'Descriptions of types of device, which assignments can distribute.', {
    folder: '/profiles',
    noun: 'device profile',
    icon: 'device',
    kinds: ['device-profile'],
    columns: [],
  }),
  metrics: folder('Pushed metrics', 'Receivers of Prometheus remote write and OTLP metrics.', {
    folder: '/metrics',
    noun: 'receiver',
    icon: 'download',
    kinds: ['metrics-receiver'],
    columns: ['series', 'samples', 'rejected', 'detail'],
  }),
  displays: administered(
    'Displays',
    'Wall screens that show a playlist without a user. They can only view.',
    '/displays',
  ),
  rules: folder('Event rules', 'Rules turn many events into one. Processors parse and enrich single events.', {
    folder: '/rules',
    noun: 'rule',
    icon: 'rule',
    columns: ['state', 'matched', 'found', 'when'],
  }),

  network: { title: 'Sites', about: 'This node, and the nodes that are linked below it.' },
  fleet: { title: 'Fleet inventory', about: 'What each site runs, and what it allows.', needs: ['', 'configure'] },
  links: folder(
    'Links',
    'A link connects this node to a probe below it, or to a node above it.',
    {
      folder: '/links',
      noun: 'link',
      icon: 'link',
      columns: ['state', 'since', 'role', 'peer_release', 'transport', 'lag', 'skew', 'bytes_per_day', 'detail'],
      empty: 'Add a probe to make one.',
    },
    'view',
  ),
  exports: folder(
    'Exports',
    'An export says what a node above may see and do here. Open one to preview exactly that.',
    {
      folder: '/exports',
      noun: 'export',
      icon: 'upload',
      kinds: ['export'],
      columns: ['links', 'paths', 'right', 'related', 'secrets'],
    },
    'view',
  ),
  mounts: folder(
    'Mounts',
    'A mount places the tree of a node below into this one.',
    {
      folder: '/mounts',
      noun: 'mount',
      icon: 'download',
      kinds: ['mount'],
      columns: ['state', 'path', 'link', 'contexts', 'interval', 'detail'],
    },
    'view',
  ),
  invitations: administered('Invitations', 'The tokens with which probes may join this node.', '/links'),
  approvals: administered('Approvals', 'Probes that have joined, and wait for an administrator.', '/links'),
  moves: administered('Moves', 'Sites that are moving below a region.', '/links'),
  addresses: administered('Addresses', 'Where probes reach this node.', '/links'),
  certificates: administered('Certificates', 'The certificates with which nodes identify each other.', '/links'),
  assignments: {
    title: 'Assignments',
    about: 'Settings and device profiles that stay applied at many sites, also at those that join later.',
    needs: ['/fleet', 'configure'],
    collection: { folder: '/fleet', noun: 'assignment', icon: 'upload', kinds: ['fleet-assignment'], columns: [] },
  },
  upgrade: { title: 'Upgrades', about: 'Roll a new release out to the sites.', needs: ['', 'configure'] },

  models: folder('Models', 'Variables computed from others, such as the total power of a building.', {
    folder: '/models',
    noun: 'model',
    icon: 'rule',
    kinds: ['model'],
    columns: ['enabled', 'interval', 'problem', 'formulas'],
  }),
  sinks: folder('Sinks', 'Events, alerts and history sent to PostgreSQL, Kafka, NATS or Parquet files.', {
    folder: '/sinks',
    noun: 'sink',
    icon: 'upload',
    columns: ['state', 'data', 'lag', 'pending', 'sent', 'set_aside', 'dropped', 'last_error'],
  }),

  users: folder(
    'Users',
    'Who can sign in to this node.',
    { folder: '/users', noun: 'user', icon: 'users', kinds: ['user'], columns: ['enabled', 'roles', 'rules'] },
    'administer',
  ),
  roles: folder(
    'Roles',
    'Rules that several users share.',
    { folder: '/roles', noun: 'role', icon: 'role', kinds: ['role'], columns: ['rules'] },
    'administer',
  ),
  'sign-in': administered('Sign-in', 'Single sign-on providers, and who uses two-factor authentication.'),
  tokens: administered('API tokens', 'Credentials for programs. A token acts as its user, or with less.', '/users'),
  leavers: administered('Leavers', 'The definitions of users who have left or lost a role, and where they send.'),
  audit: administered('Audit log', 'Who changed what, and what was refused.'),
  history: folder(
    'Storage of history',
    'What is recorded and for how long, which sites are copied here, and where samples are sent.',
    {
      folder: '/history',
      noun: 'history setting',
      icon: 'explore',
      kinds: ['history-policy', 'history-copy', 'remote-write', 'history-storage', 'history-unit'],
      columns: ['state', 'paths', 'series', 'complete_until', 'detail'],
    },
  ),
  backup: administered('Backup', 'Encrypted copies of this node. Only the recovery key opens them.'),
  health: { ...administered('Health', 'Checks of disk, clock, limits and certificates.'), remote: true },
  tenants: {
    get title() {
      return session.tenant ? 'Users and quotas' : 'Tenants';
    },
    get about() {
      return session.tenant
        ? 'Who can sign in, your probes, and what your provider allows.'
        : 'Customers with their own users, devices and alerts. Select one to change its quotas.';
    },
    needs: ['/tenants/any', 'administer'],
  },
  sessions: administered('Sessions', 'Who is signed in to this node.'),
  tunnels: {
    ...administered('Tunnels', ''),
    get about() {
      return session.tenant
        ? 'Who has connected to your devices through a tunnel.'
        : 'Connections to devices that begin at this node, pass it or end here.';
    },
  },
  cluster: administered('Cluster', 'The servers that run this node, and take over from each other.'),
  requests: { title: 'Queued requests', about: 'Changes and commands that wait for an unreachable node.' },
  account: { title: 'Your account', about: 'Your password, rights and sessions.' },
} satisfies Record<string, Section>;

export type SectionId = keyof typeof ALL;
export const SECTIONS: Record<SectionId, Section> = ALL;

/** What a tenant's administrator is offered, besides what everyone is. These sections show its home. */
const FOR_TENANTS = [
  'definitions',
  'built-in',
  'incident-policies',
  'procedures',
  'channels',
  'routes',
  'desks',
  'models',
  'removed',
  'tenants',
  'audit',
  'tunnels',
];

/** Whether the user has a use for a section, at this node or at one of the given sites. */
export function isOffered(id: SectionId, sites: string[]): boolean {
  const { needs, remote } = SECTIONS[id];
  if (!needs) return true;
  const [path, right] = needs;
  if (session.tenant && id === 'fleet') return session.can(`${session.tenant.home}/sites`, 'configure');
  if (session.tenant) return FOR_TENANTS.includes(id) && session.can(`${session.tenant.home}/devices`, 'administer');
  if (!path) return session.canAnywhere(right);
  return ['', ...(remote ? sites : [])].some((site) => session.can(site + path, right));
}

export function addAnything(): void {
  openDialog(CreateDialog, { noun: 'context', site: '/', accepts: () => true });
}

export function addRota(at = session.tenant?.home ?? '/'): void {
  loadDialog(import('../oncall/RotaDialog.svelte'), { at });
}

export function add(spec: CollectionSpec, site = '/', preset = spec.preset): void {
  const anywhere = ['/alerts', '/models', '/rules'].includes(spec.folder) && !preset && !session.tenant;
  site = session.tenant?.home ?? site;
  const accepts = (kind: { name: string; folder?: string }) =>
    spec.kinds?.includes(kind.name) ?? Boolean(kind.folder?.endsWith(spec.folder));
  openDialog(CreateDialog, { noun: spec.noun, site, folder: spec.folder, anywhere, preset, accepts });
}

/** A node does not probe addresses for a tenant, so adding a tenant's device starts with choosing its kind. */
export function addDevice(site = '/'): void {
  const home = session.tenant?.home;
  if (home) openDialog(CreateDialog, { ...deviceForm, site: within(site, home) ? site : home });
  else if (/\/tenants\/[^/]+$/.test(site)) openDialog(CreateDialog, { ...deviceForm, site, anywhere: true });
  else loadDialog(import('../devices/AddDialog.svelte'), { site });
}

/** Adds a mail channel. The form offers to route alerts to it, unless `done` is given. */
export function addMail(done?: (path: string) => void): void {
  openDialog(CreateDialog, {
    noun: 'mail channel',
    site: session.tenant?.home ?? '/',
    folder: '/channels',
    preset: { personal: session.can(`${session.tenant?.path ?? ''}/users`, 'administer') },
    accepts: (kind) => kind.name === 'email',
    opens: () => route.with({}),
    done,
  });
}

/** Opens the form of a definition that reports each failed run of a job, whose device is a path of `site`. */
export function defineJobAlert(site: string, device: string, name: string): void {
  const message = `${name.replaceAll(/[{}]/g, '')} failed with exit code {value}`;
  const watch = `${device}/values:exit_code`;
  add(DEFINITIONS, site, { watch, when: 'value != 0', severity: 'error', message });
}

export function defineAlert(site = '/', watch?: string, delay = ''): void {
  if (!watch) return add(DEFINITIONS, site);
  const advanced = (preset: Record<string, Draft>) => add(DEFINITIONS, site, preset);
  loadDialog(import('../../forms/LimitDialog.svelte'), { site: session.tenant?.home ?? site, watch, delay, advanced });
}
