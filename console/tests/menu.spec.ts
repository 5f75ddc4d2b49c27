// One place for each thing: what the menu shows, and that each view loads.
import type { Page } from '@playwright/test';
import { inspect } from './accessible';
import { button, expect, go, test as shared } from './fixtures';
import { openTab, openView } from './short-tasks';
import { test } from './solo';

const entries = (page: Page) => page.getByRole('navigation', { name: 'Views', exact: true }).getByRole('link');
const heading = (page: Page) => page.getByRole('heading', { level: 1 });

test('a single node has eight entries, and more appear once they are used', async ({ own, browser }) => {
  const page = await own.signIn(browser, 'hq');
  const usual = ['Situation', 'Alerts', 'Notifications', 'Devices', 'Dashboards', 'Events', 'Sites', 'Settings'];
  await expect(entries(page)).toHaveText(usual);
  await openView(page, 'Sites');
  await expect(page.getByRole('navigation', { name: 'Views of Sites' }).getByRole('link')).toHaveText(['Map']);

  for (const title of ['Fleet inventory', 'Queues', 'Tasks', 'Tenants']) {
    await page.keyboard.press('Control+k');
    await page.getByRole('combobox', { name: 'Search or run a command' }).fill(title.split(' ')[0] ?? '');
    await page.keyboard.press('Enter');
    await expect(heading(page)).toHaveText(title);
  }
  await button(page, 'More of Settings').click();
  await button(page, 'Sinks').click();
  await expect(heading(page)).toHaveText('Sinks');

  await own.at('hq', 'create', '/queues/orders', 'queue');
  await own.at('hq', 'create', '/rotas/team', 'rota', 'users=admin', 'timezone=UTC');
  await go(page, 'situation');
  await page.reload();
  await expect(entries(page)).toHaveCount(usual.length + 2);
  await openView(page, 'On-call');
  await expect(heading(page)).toHaveText('On-call');
  await openView(page, 'Automation');
  await expect(heading(page)).toHaveText('Queues');
  await page.context().close();
});

test('built-in alerts are a list of their own, in words', async ({ own, alice: page }) => {
  await own.at('hq', 'set', '/alerts/clock-skew:when', 'value > duration("5m")');
  await openView(page, 'Alerts');
  await openTab(page, 'Definitions');
  await expect(page.getByRole('rowheader').getByRole('link')).toHaveText(['Cold', 'Hot']);
  await expect(page.getByRole('row', { name: /^Hot/ })).toContainText('warning above 80, critical above 90');
  await inspect(page, 'definitions');

  await openTab(page, 'Built-in');
  await expect(page.getByRole('row', { name: /^Link down/ })).toContainText(/A link to a provider is down.*10 s/s);
  await expect(page.getByRole('row', { name: /^Clock skew/ })).toContainText('value > duration("5m")');
  await expect(page.getByRole('main')).not.toContainText(/false|Hot/);
  await inspect(page, 'built-in');
});

const TITLES: Record<string, string> = {
  'devices?site=/sites/hamburg': 'Devices',
  definitions: 'Alert definitions',
  models: 'Models',
  rules: 'Event rules',
  maintenance: 'Maintenance',
  channels: 'Channels',
  routes: 'Routes',
  oncall: 'On-call',
  'incident-policies': 'Incident policies',
  procedures: 'Procedures',
  desks: 'Service desks',
  users: 'Users',
  roles: 'Roles',
  tenants: 'Tenants',
  tokens: 'API tokens',
  displays: 'Displays',
  'sign-in': 'Sign-in',
  sessions: 'Sessions',
  tunnels: 'Tunnels',
  audit: 'Audit log',
  health: 'Health',
  history: 'Storage of history',
  metrics: 'Pushed metrics',
  sinks: 'Sinks',
  backup: 'Backup',
  cluster: 'Cluster',
  requests: 'Queued requests',
  account: 'Your account',
  network: 'Sites',
  cables: 'Cables',
  links: 'Links',
  exports: 'Exports',
  mounts: 'Mounts',
  invitations: 'Invitations',
  approvals: 'Approvals',
  addresses: 'Addresses',
  moves: 'Moves',
  certificates: 'Certificates',
  fleet: 'Fleet inventory',
  assignments: 'Assignments',
  profiles: 'Device profiles',
  upgrade: 'Upgrades',
  removed: 'Recently removed',
  'alert-history?show=summary': 'Alert history',
};

shared('every address leads to its view, which loads', async ({ visit }) => {
  const page = await visit('situation');
  for (const [address, title] of Object.entries(TITLES)) {
    await go(page, address);
    await expect(heading(page), address).toHaveText(title);
    await expect(page.getByRole('status', { name: 'Loading' }), address).toHaveCount(0);
    await expect(page.getByText(/^(Not found|You do not have access.*|Try again)$/), address).toHaveCount(0);
  }
});
