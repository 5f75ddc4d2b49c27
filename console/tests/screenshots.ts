// `make screenshots`: every view of the demo's city, in both themes, into bin/screenshots. They are taken
// again with 1,500 more devices and 300 more alerts, also on a phone, and checked with axe-core.
import { expect, type APIRequestContext, type Browser, type Page } from '@playwright/test';
import axe from 'axe-core';
import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { crowd, office } from './crowd';
import { banyan, Network } from './network';
import { test } from './story';

const root = resolve(import.meta.dirname, '../..');
const BERLIN = '/regions/north/sites/berlin';
const LISBON = '/regions/south/sites/lisbon';

interface Shot {
  url: string;
  then?: (page: Page) => Promise<unknown>;
}

const press = (name: string) => (page: Page) => page.getByRole('button', { name }).first().click();
const firstRow = (page: Page) =>
  page
    .locator('[data-list]')
    .getByRole('row')
    .first()
    .click({ position: { x: 200, y: 12 } });

const CITY = 'dashboards?path=/dashboards/city';
const WATERWORKS = `dashboards?path=${BERLIN}/dashboards/waterworks`;
const PUMPS = `explore?last=1d&v=${[1, 2, 3].map((n) => `${BERLIN}/devices/pump-${n}:bearing_temperature`).join('+')}`;

const DESKTOP: Record<string, Shot> = {
  dashboards: { url: 'dashboards' },
  dashboard: { url: CITY },
  'dashboard-wall': { url: `${CITY}&wall=1` },
  'site-plan': { url: WATERWORKS },
  mimic: { url: `dashboards?path=${BERLIN}/dashboards/station` },
  widget: { url: WATERWORKS, then: (page) => press('Edit')(page).then(() => press('Edit Outlet pressure')(page)) },
  explore: { url: PUMPS },
  promql: { url: 'explore?last=1d&q=sum by (node) (flow)' },
  chart: { url: `tree?path=${BERLIN}/devices/pump-1`, then: press('Bearing temperature') },
  alerts: { url: 'alerts' },
  alert: { url: 'alerts', then: firstRow },
  statistics: { url: 'alerts', then: press('Statistics') },
  tree: { url: `tree?path=${BERLIN}/devices/pump-1` },
  settings: { url: `tree?path=${BERLIN}/devices/local&tab=settings` },
  stale: { url: 'tree?path=/regions/south/sites/oslo/devices/meter' },
  events: { url: 'events?last=5m' },
  event: { url: 'events?last=15m&q=severity:warning', then: firstRow },
  network: { url: 'network' },
  links: { url: 'links?site=/regions/south' },
  probe: { url: 'network', then: press('Add a probe') },
  'site-network': { url: `cables?site=${LISBON}` },
  'device-list': { url: 'devices' },
  switch: { url: `tree?path=${LISBON}/devices/access-001` },
  ports: { url: `tree?path=${LISBON}/devices/access-001&tab=ports` },
  checks: { url: `tree?path=${LISBON}/devices/access-001&tab=checks` },
  ups: { url: `tree?path=${LISBON}/devices/ups-01` },
  server: { url: `tree?path=${LISBON}/devices/linux-01` },
  printer: { url: `tree?path=${LISBON}/devices/printer-1` },
  limit: { url: `tree?path=${BERLIN}/devices/pump-1`, then: press('Define an alert on Bearing temperature') },
  'maintenance-for': { url: `tree?path=${BERLIN}/devices/pump-1`, then: press('Maintenance for…') },
  maintenance: { url: 'maintenance' },
  groups: { url: 'alerts?group=site' },
  closed: { url: 'alert-history?show=closed' },
  shift: { url: 'alert-history?show=summary' },
  displays: { url: 'displays' },
  reports: { url: 'reports' },
  queues: { url: 'queues' },
  fleet: { url: 'fleet' },
  tasks: { url: 'tasks' },
  'add-device': { url: 'devices', then: press('Add device') },
  definitions: { url: `definitions?site=${BERLIN}` },
  'add-alert': { url: 'definitions', then: press('Add alert definition') },
  'add-user': { url: 'users', then: press('Add user') },
  audit: { url: 'audit' },
  health: { url: 'health' },
  // These come last, when the event log has something to show.
  situation: { url: 'situation' },
  map: { url: 'situation?show=map' },
  wall: { url: 'situation?wall=1' },
  palette: {
    url: 'situation',
    then: (page) =>
      page.keyboard.press('Control+k').then(() => page.getByRole('dialog').getByRole('combobox').fill('pump')),
  },
};

/** A phone has no buttons for these two dialogs. */
const ALSO_ON_A_PHONE = Object.fromEntries(
  Object.entries(DESKTOP).filter(([view]) => !['limit', 'statistics'].includes(view)),
);

const PHONE: Record<string, Shot> = {
  'phone-situation': { url: 'situation' },
  'phone-dashboard': { url: CITY },
  'phone-explore': { url: PUMPS },
  'phone-alerts': { url: 'alerts' },
  'phone-alert': { url: 'alerts', then: firstRow },
};

async function save(page: Page, name: string) {
  await page.mouse.move(0, 0);
  for (const colorScheme of ['dark', 'light'] as const) {
    await page.emulateMedia({ colorScheme, reducedMotion: 'reduce' });
    await page.screenshot({ path: `${root}/bin/screenshots/${name}-${colorScheme}.png`, animations: 'disabled' });
    if (!name.startsWith('large-')) continue;
    await page.evaluate(axe.source);
    const { violations } = await page.evaluate(() => (globalThis as unknown as { axe: typeof axe }).axe.run());
    const found = violations.map((v) => `${v.id}: ${v.nodes[0]?.html} ${v.nodes[0]?.failureSummary}`);
    expect.soft(found, `${name}, ${colorScheme}`).toEqual([]);
  }
}

async function capture(page: Page, shots: Record<string, Shot>, prefix = '') {
  for (const [view, { url, then }] of Object.entries(shots)) {
    const name = prefix + view;
    if (!name.match(process.env.ONLY ?? '')) continue;
    await page.goto(`${page.url().split('#')[0]}#/${url}`);
    await page.reload();
    await page.getByRole('main').waitFor();
    await expect.soft(page.getByLabel('Loading'), name).toHaveCount(0);
    await then?.(page).catch((error) => expect.soft(String(error), name).toBe(''));
    await page.waitForTimeout(1200); // for labels and live values: nothing is asserted about them
    await save(page, name);
  }
}

/** Every view of the menu, on a small laptop and on a phone. */
async function tour(browser: Browser, net: Network, prefix: string) {
  const menu = readFileSync(`${root}/console/src/frame/views.ts`, 'utf8');
  const ids = [...menu.matchAll(/(?:id: |section\(|lazy\()\s*'([\w-]+)'/g)].map(([, id = '']) => id);
  for (const width of [1360, 390]) {
    const page = await net.signIn(browser, 'hq', 'admin', { viewport: { width, height: 800 } });
    await capture(page, Object.fromEntries(ids.map((url) => [url, { url }])), `${prefix}-${width}-`);
    await page.context().close();
  }
}

/** Makes several things go wrong, and has an operator deal with some of them. */
async function incidents(city: Network) {
  const faults = { berlin: ['pump-1', 'door'], hamburg: ['feeder-b'], lisbon: ['chiller-2'] };
  for (const [node, devices] of Object.entries(faults)) {
    for (const device of devices) await city.at(node, 'call', `/devices/${device}:fault`, 'for=1h');
  }
  await city.at('lisbon', 'call', '/devices/meter:disconnect', 'for=1h');
  await city.topology('stop', 'oslo');
  const open = async () =>
    (await city.at('hq', 'alerts', '--json'))
      .split('\n')
      .filter(Boolean)
      .map((line) => JSON.parse(line));
  await expect
    .poll(async () => (await open()).length, { timeout: 120_000, intervals: [2000] })
    .toBeGreaterThanOrEqual(6);
  for (const { id, path } of await open()) {
    if (/feeder|door/.test(path))
      await city.at('hq', '--user', 'alice', 'alerts', 'ack', id, '--comment', 'Crew is on the way');
  }
}

const CHATTER = [
  ['info', 'badge-reader', 'Badge accepted at the main entrance'],
  ['info', 'plc-1', 'Cycle completed'],
  ['info', 'dhcp', 'Lease renewed for 10.20.4.17'],
  ['info', 'historian', 'Batch uploaded'],
  ['notice', 'core-sw', 'Interface Gi1/0/12 changed state to up'],
  ['warning', 'ups-1', 'Input voltage sag, on battery for 2 s'],
  ['warning', 'firewall', 'Denied tcp 203.0.113.9 to port 22'],
  ['error', 'plc-2', 'Fieldbus timeout on station 7'],
];

/** Sends a site's log until the returned function is called. Most of it is routine. */
async function chatter(city: Network, node: string, request: APIRequestContext): Promise<() => void> {
  const token = (await city.at(node, 'tokens', 'add', 'chatter')).trim();
  const options = { headers: { Authorization: `Bearer ${token}` }, ignoreHTTPSErrors: true };
  const timer = setInterval(() => {
    const [severity, source, message] =
      CHATTER[Math.floor(Math.random() < 0.95 ? Math.random() * 5 : 5 + Math.random() * 3)] ?? [];
    if (Math.random() > 0.65 + 0.3 * Math.sin(Date.now() / 9000)) return;
    request
      .post(`${city.url(node)}v1/events?path=/devices/local`, { ...options, data: { severity, source, message } })
      .catch(() => {});
  }, 400);
  return () => clearInterval(timer);
}

test('a single node', async ({ browser }) => {
  test.setTimeout(600_000);
  const net = await Network.up(
    'network: single\nnodes: {hq: {devices: {/devices/local: {kind: host, label: Server}}}}\n',
  );
  await tour(browser, net, 'single').finally(() => net.down());
});

test('screenshots', async ({ browser, request }) => {
  test.setTimeout(1_500_000);
  const city = new Network();
  // The demo leaves its history and its dashboards in the directory.
  await banyan('demo', '--dir', city.dir, '--refreshes', '1');
  await city.topology('up', `${root}/topologies/demo-city.yaml`, '--detach');
  const quiet = await Promise.all(['berlin', 'hamburg', 'lisbon'].map((node) => chatter(city, node, request)));
  const equipment = await office(city, 'lisbon', 12);
  try {
    await incidents(city);
    const page = await city.signIn(browser, 'hq');
    await capture(page, DESKTOP);
    await tour(browser, city, 'demo');
    const phone = await city.signIn(browser, 'hq', 'admin', { viewport: { width: 390, height: 844 } });
    await capture(phone, PHONE);

    equipment.fail('access-001 port-down', 'access-001 power-supply', 'core-1 port-saturated', 'ups-01 on-battery');
    await crowd(city, 'berlin', 'Северная водопроводная станция имени Академика Королёва', 700, 260);
    await crowd(city, 'hamburg', '東京電力パワーグリッド 新豊洲地下変電所 第二受電設備', 800, 40);
    await expect
      .poll(async () => (await city.at('hq', 'alerts', '--json')).split('\n').length, { timeout: 120_000 })
      .toBeGreaterThan(300);
    await Promise.all([capture(page, DESKTOP, 'large-'), capture(phone, ALSO_ON_A_PHONE, 'large-phone-')]);

    await page.goto(city.url('hq'));
    await page.getByRole('row').first().waitFor();
    const visitor = await (
      await browser.newContext({ ignoreHTTPSErrors: true, viewport: page.viewportSize() })
    ).newPage();
    await visitor.goto(city.url('hq'));
    await visitor.getByLabel('User name').waitFor();
    await save(visitor, 'sign-in');
    await city.topology('stop', 'hq');
    await page.getByText('Connection to hq lost').waitFor();
    await save(page, 'disconnected');
  } finally {
    for (const stop of [...quiet, equipment.stop]) stop();
    await city.down();
  }
});
