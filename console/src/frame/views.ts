// The menu: its entries, and the views that are their tabs. Each view has one place here.
import type { Component } from 'svelte';
import { session } from '../state/session.svelte';
import type { IconName } from '../ui/icons';
import { onDemand } from '../ui/onDemand';
import { isOffered, SECTIONS, type SectionId } from '../views/admin/sections';
import Alerts from '../views/alerts/Alerts.svelte';
import Situation from '../views/situation/Situation.svelte';
import Tree from '../views/tree/Tree.svelte';

export interface View {
  /** Its address, as in #/alerts. */
  id: string;
  title: string;
  /** The caption of its tab, if that is not the title. */
  tab?: string;
  /** Pressed after G, it goes to the view. */
  key?: string;
  /** The view is under "More" until a context of one of these kinds exists. With an empty list it stays there. */
  used?: string[];
  /** It has a line of its own in the menu once a context of one of these kinds exists. */
  pinned?: { icon: IconName; kinds: string[] };
  /** Whether the user has a use for it, given the paths of the remote sites. By default everyone has. */
  offered?: (sites: string[]) => boolean;
  component: Component;
}

export interface Entry {
  title: string;
  icon: IconName;
  /** A phone has room for a few entries, and lists the others under "More". */
  phone?: boolean;
  views: View[];
}

const Section = onDemand(() => import('../views/admin/Section.svelte'));

function section(id: SectionId, details: Partial<View> = {}): View {
  return {
    id,
    get title() {
      return SECTIONS[id].title;
    },
    offered: (sites) => isOffered(id, sites),
    component: Section,
    ...details,
  };
}

function lazy(id: string, title: string, load: Parameters<typeof onDemand>[0], details: Partial<View> = {}): View {
  return { id, title, component: onDemand(load), ...details };
}

const notTenant = () => !session.tenant;
const SELDOM = { used: [] };
const LINKED = { used: ['link'] };

export const MENU: Entry[] = [
  {
    title: 'Situation',
    icon: 'situation',
    phone: true,
    views: [{ id: 'situation', title: 'Situation', key: 's', component: Situation }],
  },
  {
    title: 'Alerts',
    icon: 'alerts',
    phone: true,
    views: [
      { id: 'alerts', title: 'Alerts', tab: 'Open', key: 'a', component: Alerts },
      { id: 'alert-history', title: 'Alert history', tab: 'History', component: Alerts },
      lazy('incidents', 'Incidents', () => import('../views/incidents/Incidents.svelte'), {
        key: 'i',
        pinned: { icon: 'incidents', kinds: ['incident', 'incident-policy'] },
      }),
      section('definitions', { tab: 'Definitions' }),
      section('built-in', { tab: 'Built-in' }),
      lazy('maintenance', 'Maintenance', () => import('../maintenance/Maintenance.svelte'), { key: 'm' }),
      section('incident-policies', { used: ['incident-policy'] }),
      section('procedures', { used: ['procedure'] }),
    ],
  },
  {
    title: 'Notifications',
    icon: 'channel',
    views: [
      section('channels'),
      section('routes'),
      lazy('oncall', 'On-call', () => import('../views/oncall/OnCall.svelte'), {
        key: 'o',
        pinned: { icon: 'oncall', kinds: ['rota'] },
      }),
      lazy('coverage', 'Coverage', () => import('../views/coverage/Coverage.svelte'), { key: 'c' }),
      section('desks', { used: ['desk'] }),
    ],
  },
  {
    title: 'Devices',
    icon: 'devices',
    phone: true,
    views: [
      lazy('devices', 'Devices', () => import('../views/devices/Devices.svelte'), { tab: 'List', key: 'v' }),
      { id: 'tree', title: 'Tree', key: 't', component: Tree },
      lazy('disks', 'Disks', () => import('../views/disks/Disks.svelte')),
      lazy('cables', 'Cables', () => import('../views/network/map/SiteNetwork.svelte')),
      section('removed'),
      section('profiles', { used: ['device-profile'] }),
      section('metrics', { used: ['metrics-receiver'] }),
    ],
  },
  {
    title: 'Dashboards',
    icon: 'dashboards',
    phone: true,
    views: [
      lazy('dashboards', 'Dashboards', () => import('../views/dashboards/Dashboards.svelte'), { key: 'b' }),
      lazy('explore', 'Explore', () => import('../views/explore/Explore.svelte'), { key: 'x' }),
      lazy('reports', 'Reports', () => import('../views/reports/Reports.svelte'), { key: 'r' }),
      lazy('status-pages', 'Status pages', () => import('../views/status/StatusPages.svelte')),
      section('displays', { used: ['display'] }),
    ],
  },
  {
    title: 'Events',
    icon: 'events',
    views: [
      lazy('events', 'Events', () => import('../views/events/Events.svelte'), { tab: 'Search', key: 'e' }),
      section('rules', { tab: 'Rules' }),
    ],
  },
  {
    title: 'Sites',
    icon: 'network',
    views: [
      section('network', { tab: 'Map', key: 'n' }),
      section('fleet', { tab: 'Inventory', key: 'f', ...LINKED }),
      section('links', LINKED),
      section('exports', { used: ['export'] }),
      section('invitations', LINKED),
      section('assignments', { used: ['fleet-assignment'] }),
      section('upgrade', LINKED),
      section('approvals', SELDOM),
      section('mounts', SELDOM),
      section('moves', SELDOM),
      section('addresses', SELDOM),
      section('certificates', SELDOM),
    ],
  },
  {
    title: 'Automation',
    icon: 'tasks',
    views: [
      lazy('tasks', 'Tasks', () => import('../views/tasks/Tasks.svelte'), {
        key: 'k',
        used: ['task'],
        offered: () => notTenant() && session.canAnywhere('operate'),
      }),
      lazy('queues', 'Queues', () => import('../views/queues/Queues.svelte'), { key: 'q', used: ['queue'] }),
      section('models', { used: ['model'] }),
      section('sinks', { used: ['postgres-sink', 'kafka-sink', 'nats-sink', 'parquet-sink'] }),
    ],
  },
  {
    title: 'Settings',
    icon: 'admin',
    views: [
      section('users', { key: 'd' }),
      section('roles', { used: ['role'] }),
      section('sign-in'),
      section('tokens'),
      section('leavers'),
      section('tenants', { used: ['tenant'] }),
      section('audit'),
      section('history', { tab: 'Storage' }),
      section('backup'),
      section('health'),
      section('sessions', SELDOM),
      section('tunnels', SELDOM),
      section('cluster', SELDOM),
      section('requests', SELDOM),
      section('account', SELDOM),
    ],
  },
];

export const VIEWS = MENU.flatMap((entry) => entry.views);
