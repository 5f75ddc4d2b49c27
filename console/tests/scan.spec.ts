import { once } from 'node:events';
import { createServer, type RequestListener, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { Page } from '@playwright/test';
import { inspect } from './accessible';
import { organiseSteps, subnetSteps, websitesSteps } from './device-tasks';
import { button, expect, fill, go, submit } from './fixtures';
import { take } from './short-tasks';
import { test } from './solo';

const MAX_STEPS = 9;
const metrics = (name: string) => `node_exporter_build_info{version="1.8.0"} 1
node_uname_info{nodename="${name}"} 1
node_memory_MemTotal_bytes 8e9
node_memory_MemAvailable_bytes 6e9
`;

const servers: Server[] = [];
test.afterEach(() => servers.splice(0).forEach((server) => server.close()));

async function serve(host: string, port: number, listener: RequestListener): Promise<string> {
  const server = createServer(listener);
  servers.push(server);
  await once(server.listen(port, host), 'listening');
  return `http://${host}:${(server.address() as AddressInfo).port}`;
}

const row = (page: Page, text: string) => page.getByRole('row').filter({ hasText: text });
const listed = (page: Page, count: number) =>
  expect(page.getByRole('status').filter({ hasText: new RegExp(`^${count} devices?$`) })).toBeVisible();

test('scan a subnet and add some of it', async ({ own, alice: page }) => {
  const subnet = `127.77.${process.pid % 256}`;
  for (const n of [1, 2, 3]) await serve(`${subnet}.${n}`, 9100, (_, response) => response.end(metrics(`app0${n}`)));
  await go(page, 'devices');
  expect(await take(subnetSteps(page, `${subnet}.0/29`, [`${subnet}.1`, `${subnet}.3`]))).toBeLessThanOrEqual(
    MAX_STEPS,
  );
  await listed(page, 2);
  await expect.poll(() => own.at('hq', 'devices')).toMatch(/app01 .*prometheus.* 25 %[^]*app03 .*prometheus.* 25 %/);

  await button(page, 'Add device').click();
  await fill(page, { Address: `${subnet}.0/29` });
  await submit(page, 'Detect');
  await expect(page.getByLabel('Addresses')).toHaveValue(`${subnet}.0/29`);
  await inspect(page, 'scan');
  await submit(page, 'Scan');
  const machines = page.getByRole('table', { name: 'Machines' });
  await expect(machines.getByRole('row', { name: 'app01' })).toContainText('Already monitored as app01');
  await expect(page.getByLabel(`Add ${subnet}.1`)).not.toBeChecked();
  await expect(machines.getByRole('row', { name: `${subnet}.2` })).toContainText('Linux host');
  await inspect(page, 'machines');
});

test('add 30 websites, and see one fail', async ({ own, alice: page }) => {
  let broken = '';
  const site = await serve('127.0.0.1', 0, ({ url }, response) => {
    response.writeHead(url === broken ? 503 : 200, { 'Content-Type': 'text/html' });
    response.end(url === broken ? '<h1>The database is full</h1>' : '<p>Shop');
  });
  const urls = Array.from({ length: 30 }, (_, i) => `${site}/shop${i + 1}`);
  await go(page, 'devices');
  expect(await take(websitesSteps(page, urls))).toBeLessThanOrEqual(MAX_STEPS);
  await listed(page, 30);
  await expect(page.getByRole('columnheader', { name: /Model|Version/ })).toHaveCount(0);

  broken = '/shop2';
  const path = `/devices/${site.slice('http://'.length).replace(':', '-')}-shop2`;
  await own.at('hq', 'set', `${path}:poll_interval`, '500ms');
  const failed = page.getByRole('row').filter({ has: page.getByLabel(/^Select .*shop2$/) });
  await expect(failed).toContainText(/Latency\s*unknown/);
  await expect(failed.getByRole('img', { name: /^Up for \d\d?(\.\d+)? %/ })).toBeVisible();
  await page.screenshot({ path: test.info().outputPath('bars.png') });
  await inspect(page, 'websites');

  await page.setViewportSize({ width: 1360, height: 900 });
  await go(page, `devices?context=${path}`);
  const panel = page.getByRole('complementary', { name: 'Context' });
  await expect(panel).toContainText('the status is 503');
  await expect(panel).not.toContainText('The database is full');
  await own.at('hq', 'set', `${path}:quote_errors`, 'true');
  await expect(panel).toContainText('the page says "The database is full"');
  for (const tab of await panel.getByRole('navigation', { name: 'Parts' }).getByRole('link').all())
    await expect(tab).toBeInViewport({ ratio: 1 });
  await page.screenshot({ path: test.info().outputPath('panel.png') });
});

test('organise 50 devices', async ({ own, alice: page }) => {
  const upload = async (...rows: string[]) => {
    await button(page, 'Import').click();
    const buffer = Buffer.from(rows.join('\n'));
    await page.getByLabel('Spreadsheet').setInputFiles({ name: 'devices.csv', mimeType: 'text/csv', buffer });
  };
  await go(page, 'devices');
  await upload(
    'Name,Kind,Address,Enabled',
    ...Array.from({ length: 50 }, (_, i) => `till-${i},tcp,127.0.0.1:${i + 1},false`),
  );
  await submit(page, 'Import 50 devices');
  await own.at('hq', 'create', '/devices/pump', 'simulator');
  await own.at('hq', 'create', '/alerts/till', 'alert', 'watch=/devices/till-7:connect_time', 'when=value > 5');
  await listed(page, 51);

  expect(await take(organiseSteps(page, 'till', 'Shop floor', 'critical'))).toBeLessThanOrEqual(MAX_STEPS);
  await expect(row(page, 'till-0')).toContainText(/Shop floor.*critical/s);
  expect(await own.at('hq', 'get', '/alerts/till:watch')).toContain('/devices/shop-floor/till-7');
  expect(await own.at('hq', 'tags', '/devices/shop-floor/till-49')).toMatch(/critical +true/);
  await inspect(page, 'organised');
  await button(page, 'Clear selection').click();
  await go(page, 'devices');
  await listed(page, 51);
  await page.getByLabel('Folder', { exact: true }).selectOption({ label: 'Shop floor' });
  await listed(page, 50);

  await test.step('an import says that a folder differs, and a move can be taken back', async () => {
    await upload('Name,Kind,Address,Folder', 'till-7,tcp,127.0.0.1:8,store');
    await expect(page.getByRole('table', { name: 'Other folders' })).toContainText(/till-7\s*shop-floor\s*store/);
    await inspect(page, 'folders');
    await submit(page, 'Move…');
    await expect(page.getByText('becomes /devices/store/till-7')).toBeVisible();
    await inspect(page, 'move');
    await submit(page, 'Move');
    await expect(page.getByRole('dialog').getByRole('status')).toContainText('1 unchanged');
    await submit(page, 'Cancel');
    await listed(page, 49);
    await button(page, 'Undo').last().click();
    await listed(page, 50);
  });

  await test.step('a file without a header loses no row', async () => {
    await upload('http://127.0.0.1:1/first', 'http://127.0.0.1:1/second');
    await submit(page, 'Import 2 devices');
    await expect.poll(() => own.at('hq', 'devices')).toMatch(/first[^]*second/);
  });
});

test('Scan, Import and Move share their folders, and no address becomes a public name', async ({ own, browser }) => {
  const page = await own.signIn(browser, 'hq');
  const site = await serve('127.0.0.1', 0, (_, response) => response.end('<p>Shop'));
  await go(page, 'devices');
  await expect(button(page, 'Import')).toBeVisible();
  await page.keyboard.press('Control+k');
  await page.keyboard.type('scan for');
  await page.getByRole('option', { name: 'Scan for devices' }).click();
  await fill(page, { Addresses: `${site}/b ${site}/b/` });
  await submit(page, 'Scan');
  await fill(page, { 'New folder': 'Hall' });
  await submit(page, 'Add 2 devices');

  const rows = ['Name;Address;Kind;Folder', 'h2;127.0.0.1:1;tcp;hall', '東京;127.0.0.1:2;tcp;Büro/大阪'];
  const upload = async () => {
    await button(page, 'Import').click();
    const buffer = Buffer.from(rows.join('\n'));
    await page.getByLabel('Spreadsheet').setInputFiles({ name: 'devices.csv', mimeType: 'text/csv', buffer });
  };
  await upload();
  await submit(page, 'Import 2 devices');
  await listed(page, 4);
  await expect(row(page, '東京')).toContainText('Büro › 大阪');
  expect(await own.at('hq', 'get', '/devices/Hall/h2:address')).toContain('127.0.0.1:1');
  await upload();
  await expect(page.getByRole('dialog').getByRole('status')).toContainText('2 unchanged');
  await submit(page, 'Cancel');

  await page.getByLabel('Select h2').check();
  await page.getByRole('button', { name: /^Move/ }).click();
  await fill(page, { 'New folder': 'BÜRO' });
  await submit(page, 'Move');
  await expect(row(page, 'h2')).toContainText('Büro');

  await go(page, 'status-pages');
  await button(page, 'New status page').click();
  await page.getByRole('checkbox', { name: /\/b$/ }).check();
  await page.getByRole('checkbox', { name: '東京' }).check();
  await expect(page.getByLabel(/^Public name of .*\/b$/)).toHaveValue('');
  await expect(page.getByLabel('Public name of 東京')).toHaveValue('東京');
  await page.screenshot({ path: test.info().outputPath('names.png') });
});
