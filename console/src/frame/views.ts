import type { Component } from 'svelte';
import { session } from '../state/session.svelte';
import type { IconName } from '../ui/icons';
import { onDemand } from '../ui/onDemand';
import Alerts from '../views/alerts/Alerts.svelte';
import Situation from '../views/situation/Situation.svelte';
import Tree from '../views/tree/Tree.svelte';

const Admin = onDemand(() => import('../views/admin/Admin.svelte'));
const Coverage = onDemand(() => import('../views/coverage/Coverage.svelte'));
const Dashboards = onDemand(() => import('../views/dashboards/Dashboards.svelte'));
const Devices = onDemand(() => import('../views/devices/Devices.svelte'));
const Events = onDemand(() => import('../views/events/Events.svelte'));
const Explore = onDemand(() => import('../views/explore/Explore.svelte'));
const Fleet = onDemand(() => import('../views/fleet/Fleet.svelte'));
const Incidents = onDemand(() => import('../views/incidents/Incidents.svelte'));
const Maintenance = onDemand(() => import('../maintenance/Maintenance.svelte'));
const Network = onDemand(() => import('../views/network/Network.svelte'));
const OnCall = onDemand(() => import('../views/oncall/OnCall.svelte'));
const Queues = onDemand(() => import('../views/queues/Queues.svelte'));
const Reports = onDemand(() => import('../views/reports/Reports.svelte'));
const Tasks = onDemand(() => import('../views/tasks/Tasks.svelte'));

export interface View {
  id: IconName;
  title: string;
  /** Pressed after G, it goes to the view. */
  key: string;
  /** Its heading in the sidebar. On a phone, only the views of Operate have a tab of their own. */
  group: 'Operate' | 'Analyse' | 'Manage';
  /** The right that a user must have somewhere to be offered the view. */
  needs?: string;
  component: Component;
}

export const VIEWS: View[] = [
  { id: 'situation', title: 'Situation', key: 's', group: 'Operate', component: Situation },
  { id: 'alerts', title: 'Alerts', key: 'a', group: 'Operate', component: Alerts },
  { id: 'incidents', title: 'Incidents', key: 'i', group: 'Operate', component: Incidents },
  { id: 'devices', title: 'Devices', key: 'v', group: 'Operate', component: Devices },
  { id: 'dashboards', title: 'Dashboards', key: 'b', group: 'Operate', component: Dashboards },
  { id: 'tree', title: 'Tree', key: 't', group: 'Operate', component: Tree },

  { id: 'explore', title: 'Explore', key: 'x', group: 'Analyse', component: Explore },
  { id: 'events', title: 'Events', key: 'e', group: 'Analyse', component: Events },
  { id: 'reports', title: 'Reports', key: 'r', group: 'Analyse', component: Reports },

  { id: 'network', title: 'Network', key: 'n', group: 'Manage', component: Network },
  { id: 'coverage', title: 'Coverage', key: 'c', group: 'Manage', component: Coverage },
  { id: 'maintenance', title: 'Maintenance', key: 'm', group: 'Manage', component: Maintenance },
  { id: 'oncall', title: 'On-call', key: 'o', group: 'Manage', component: OnCall },
  { id: 'queues', title: 'Queues', key: 'q', group: 'Manage', component: Queues },
  { id: 'fleet', title: 'Fleet', key: 'f', group: 'Manage', needs: 'configure', component: Fleet },
  { id: 'tasks', title: 'Tasks', key: 'k', group: 'Manage', needs: 'operate', component: Tasks },

  { id: 'admin', title: 'Admin', key: 'd', group: 'Manage', needs: 'configure', component: Admin },
];

const NOT_FOR_TENANTS = ['incidents', 'oncall', 'tasks'];

export const offeredViews = () =>
  VIEWS.filter(
    (view) =>
      (!view.needs || session.canAnywhere(view.needs)) && !(NOT_FOR_TENANTS.includes(view.id) && session.tenant),
  );
