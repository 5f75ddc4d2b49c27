import type { Component } from 'svelte';
import type { IconName } from '../ui/icons';
import Admin from '../views/admin/Admin.svelte';
import Alerts from '../views/alerts/Alerts.svelte';
import Events from '../views/events/Events.svelte';
import Network from '../views/network/Network.svelte';
import Situation from '../views/situation/Situation.svelte';
import Tree from '../views/tree/Tree.svelte';

export interface View {
  id: IconName;
  title: string;
  /** Pressed after G, it goes to the view. */
  key: string;
  component: Component;
}

export const VIEWS: View[] = [
  { id: 'situation', title: 'Situation', key: 's', component: Situation },
  { id: 'alerts', title: 'Alerts', key: 'a', component: Alerts },
  { id: 'tree', title: 'Tree', key: 't', component: Tree },
  { id: 'events', title: 'Events', key: 'e', component: Events },
  { id: 'network', title: 'Network', key: 'n', component: Network },
  { id: 'admin', title: 'Admin', key: 'd', component: Admin },
];
