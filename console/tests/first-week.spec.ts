// The tasks of a first week, each in at most ten clicks and fields. None types a path, a pattern or an expression.
// Those with scans, charts and status pages are in scan.spec.ts, chart-tasks.spec.ts and status-pages.spec.ts.
import { request, type Locator, type Page } from '@playwright/test';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { inspect } from './accessible';
import { button, expect, fill, go, submit } from './fixtures';
import { Network } from './network';
import { Premises } from './premises';
import { openTab, openView, take, type Step } from './short-tasks';
import { test } from './story';

const TOPOLOGY = `
network: week
nodes: {hq: {}, depot: {}}
links:
  - {provider: depot, consumer: hq, dials: provider, export: {paths: ["/**"], right: configure}, mount: /sites/depot}
`;

const premises = new Premises();
const pushed: string[] = [];
let status = 200;
/** Answers as two websites, and as the push service of a phone. */
const web = createServer((asked, response) => {
  asked.on('data', (body) => pushed.push(String(body)));
  response.writeHead(asked.method === 'POST' ? 200 : status).end('{}');
});
const origin = () => `http://127.0.0.1:${(web.address() as AddressInfo).port}`;
let net: Network;
let page: Page;

test.describe.configure({ mode: 'serial' });

test.beforeAll(async ({ browser }) => {
  await Promise.all([premises.up(), once(web.listen(0, '127.0.0.1'), 'listening')]);
  net = await Network.up(TOPOLOGY);
  for (const name of ['Shop', 'Harbour']) {
    const settings = [`url=${origin()}/${name}`, 'poll_interval=1s'];
    await net.at('depot', 'create', `/devices/${name.toLowerCase()}`, 'http', '--label', name, ...settings);
  }
  page = await net.signIn(browser, 'hq');
});

test.afterAll(async () => {
  premises.down();
  web.close();
  await page.context().close();
  await net.down();
});

const click = (target: () => Locator) => () => target().click();
const press = (name: string | RegExp) => click(() => button(page, name));
const view = (name: string) => () => openView(page, name);
const tab = (name: string) => () => openTab(page, name);
const row = (text: string | RegExp) => click(() => page.getByRole('row').getByText(text).first());
const confirm = (name: string) => async () => {
  await inspect(page, name.toLowerCase().replaceAll(' ', '-'));
  await submit(page, name);
  await expect(page.getByRole('dialog')).toHaveCount(0);
};
const enter = (fields: Record<string, string>) =>
  Object.entries(fields).map(([caption, text]) => async () => {
    expect(text).not.toMatch(/^\/|[*<>={\n]/);
    await expect(page.getByRole('dialog').getByLabel(caption, { exact: true })).toBeVisible();
    await fill(page, { [caption]: text });
  });

/** Each task begins at Situation. */
async function task(...steps: Step[]) {
  await go(page, 'situation');
  const count = await take(steps);
  console.log(`${count} steps: ${test.info().title}`);
  expect(count).toBeLessThanOrEqual(10);
}

const alertsAtDepot = () => net.at('depot', 'alerts', '--json');

test('get alerts on a phone', async () => {
  await task(
    view('Notifications'),
    press('Add channel'),
    press(/^ntfy /),
    ...enter({ URL: origin(), To: 'pocket' }),
    confirm('Add channel'),
  );
  await net.at('hq', 'call', '/channels/ntfy:test');
  await expect.poll(() => pushed.join()).toContain('pocket');
});

test('give one flaky site longer', async () => {
  await task(
    view('Devices'),
    row('Harbour'),
    press(/^Actions/),
    press('Give this device longer…'),
    press('10 min'),
    confirm('Save'),
  );
  status = 503;
  await expect.poll(alertsAtDepot).toContain('Shop is down');
  await page.getByRole('link', { name: 'Checks', exact: true }).click();
  await expect(page.getByRole('row', { name: /Device down/ })).toContainText('counts after a delay of 10m');
  expect(await alertsAtDepot()).not.toContain('Harbour is down');
});

test('find out why an alert fired, and what else happened then', async () => {
  await task(view('Alerts'), row(/Shop is down/), async () => {
    await expect(page.getByRole('heading', { name: /Shop is down/ })).toContainText('503');
    await page.getByRole('link', { name: 'Events at that time' }).click();
  });
  status = 200;
  await expect(page.getByLabel('Time range')).toContainText('+ 2 h');
  await expect(page.getByRole('main')).toContainText(/503/);
});

test('change the limit of one disk, and then stop watching it', async () => {
  premises.freeBytes = 8e9;
  await net.at(
    'depot',
    'create',
    '/devices/web1',
    'prometheus',
    `url=http://${premises.addresses.host}/metrics`,
    'poll_interval=1s',
  );
  await expect(() => net.at('depot', 'checks', 'set', '/devices/web1', 'filesystem', 'delay=0s')).toPass();
  const adjust = [view('Alerts'), row(/92/), press('Adjust…')];

  await task(
    ...adjust,
    press('Change its limit or delay…'),
    () => page.getByLabel('Critical above').fill('91'),
    confirm('Save'),
  );
  await expect.poll(alertsAtDepot).toMatch(/"critical"/);
  await task(...adjust, press('Stop watching this part…'), confirm('Stop watching'));
  await expect
    .poll(() => net.at('depot', 'checks', '/devices/web1'))
    .toMatch(/disabled.*filesystem|filesystem.*disabled/);
  await expect.poll(alertsAtDepot).not.toMatch(/"critical"/);
});

test('give one device another limit than the others, and leave one out', async () => {
  await net.at(
    'depot',
    'create',
    '/alerts/warm',
    'alert',
    'watch=/devices/*:setpoint',
    'warning_at=60',
    'message={label} is warm',
  );
  for (const name of ['Oven', 'Kiln', 'Room']) {
    await net.at('depot', 'create', `/devices/${name.toLowerCase()}`, 'simulator', '--label', name, 'poll_interval=1s');
    await expect(() => net.at('depot', 'set', `/devices/${name.toLowerCase()}:setpoint`, '70')).toPass();
  }
  const warm = page.getByRole('row', { name: /is warm/ }).filter({ hasNotText: /Cleared|Withdrawn/ });
  const adjust = (name: string) => [view('Alerts'), row(`${name} is warm`), press('Adjust…')];

  await task(
    ...adjust('Oven'),
    press('Change its limit or delay…'),
    () => page.getByLabel('Warn above').fill('80'),
    confirm('Save'),
  );
  await task(...adjust('Kiln'), press('Stop watching this part…'), confirm('Stop watching'));
  await expect(warm).toHaveText([/Room/]);
  await net.at('depot', 'set', '/devices/oven:setpoint', '85');
  await expect(warm.filter({ hasText: 'Oven is warm' })).toBeVisible();

  await net.at('depot', 'move', '/devices/kiln', '/devices/furnace');
  expect(await net.at('depot', 'get', '/alerts/warm:except')).toContain('/devices/furnace:setpoint');
});

test('plan maintenance every week, and end it this time only', async () => {
  const now = new Date(Date.now() - 60_000);
  const day = now.toLocaleDateString('en', { weekday: 'short' });
  await task(
    view('Devices'),
    row('Shop'),
    press('Maintenance for…'),
    press('Weekly…'),
    () => page.getByRole('checkbox', { name: day }).check(),
    ...enter({ 'Starts at': now.toTimeString().slice(0, 5), Hours: '4' }),
    confirm('Plan maintenance'),
  );
  await go(page, 'maintenance');
  const window = page.getByRole('row', { name: /Shop/ });
  await expect(window).toContainText(/Current.*for 4 h.*in 3 h 5/s);

  await task(view('Alerts'), tab('Maintenance'), press('End the maintenance of Shop'), confirm('End maintenance'));
  await expect(window).toContainText(/Recurring.*starts in 6 d/s);
  expect(await net.at('depot', 'maintenance')).toContain('recurring');
  await button(page, 'End the maintenance of Shop').click();
  await expect(page.getByLabel('This time only')).toHaveCount(0);
  await submit(page, 'End maintenance for good');
  await expect(window).toHaveCount(0);
});

test('go from a log line to an alert', async () => {
  const api = await request.newContext({ baseURL: net.url('depot'), ignoreHTTPSErrors: true });
  const session = await api.post('api/v1/session', { data: { name: 'admin', password: net.password('depot') } });
  const headers = { Authorization: `Bearer ${(await session.json()).token}` };
  const log = (message: string) => api.post('v1/events', { headers, data: { source: 'db1', message } });
  await log('Deadlock detected in orders');

  const search = page.getByRole('combobox', { name: /Search events/ });
  await task(
    view('Events'),
    async () => {
      await search.fill('deadlock');
      await search.press('Enter');
      await expect(page.getByRole('main')).toContainText('Deadlock detected in orders');
    },
    press('Alert on this'),
    confirm('Add alert'),
  );
  await log('no deadlocks today');
  await log('DEADLOCK detected in stock');
  await go(page, 'alerts');
  await expect(page.getByRole('row', { name: /deadlock/i })).toHaveText([/DEADLOCK detected in stock/]);
  await api.dispose();
});

test('undo a setting, and get a removed device back', async () => {
  await net.at('hq', 'set', '/sites/depot/devices/shop:poll_interval', '1h');
  await task(
    view('Devices'),
    row('Shop'),
    click(() => page.getByRole('link', { name: 'Changes' })),
    click(() => button(page, 'Undo…').first()),
    confirm('Undo'),
  );
  expect(await net.at('depot', 'get', '/devices/shop:poll_interval')).toMatch(/^1s/);

  await net.at('hq', 'remove', '/sites/depot/devices/harbour', '--below');
  await task(view('Devices'), tab('Recently removed'), press('Restore…'), confirm('Restore 2'));
  expect(await net.at('depot', 'ls', '/devices')).toContain('harbour');
  expect(await net.at('depot', 'ls', '/checks')).toContain('device-down-harbour');
});
