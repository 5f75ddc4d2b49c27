import type { Page } from '@playwright/test';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { inspect } from './accessible';
import { anyHostSteps, compareSteps, diskRows, fullFirstSteps } from './chart-tasks';
import { button, expect, test as base, fill, go, submit } from './fixtures';
import { Network } from './network';
import { take } from './short-tasks';

const TOPOLOGY = `
network: charts
nodes:
  hq: {devices: {/devices/pump: {kind: simulator}}}
  berlin: {}
links:
  - {provider: berlin, consumer: hq, dials: provider, export: {paths: ["/**"], right: view}, mount: /sites/berlin}
users:
  hq:
    dba: [{pattern: "/devices/db01/**", right: view}]
`;

const HOUR = 3_600_000;
const GIB = 2 ** 30;
const SITES = { db01: 'hq', db02: 'hq', files: 'berlin' };
/** The percentage in use of each disk, by the days before now. */
const DISKS: Record<string, Record<string, (ago: number) => number>> = {
  db01: { '/': () => 91, '/var': (ago) => 60 - ago },
  db02: { '/': (ago) => 85 - 3 * (ago % 7), '/var': (ago) => 80 - 2 * ago },
  files: { '/srv': (ago) => 50 - ago / 2 },
};

function metrics(host: string): string {
  const disks = Object.entries(DISKS[host] ?? {}).flatMap(([mount, used]) => {
    const free = (100 - used(0)) * GIB;
    const values = { device_error: 0, readonly: 0, size_bytes: 100 * GIB, free_bytes: free, avail_bytes: free };
    return Object.entries(values).map(
      ([name, n]) => `node_filesystem_${name}{fstype="ext4",mountpoint="${mount}"} ${n}`,
    );
  });
  return [...disks.sort(), `node_load1 ${host === 'db01' ? 1.25 : 7.5}`, ''].join('\n');
}

async function importPast(net: Network, node: string, address: string, value: (ago: number) => number) {
  const hours = Array.from({ length: 20 * 24 }, (_, i) => 20 * 24 - i - 0.9);
  const lines = hours.map((ago) => `${new Date(Date.now() - ago * HOUR).toISOString()},${value(ago / 24)}`);
  const file = join(net.home, 'past.csv');
  writeFileSync(file, ['time,value', ...lines].join('\n'));
  await expect(() => net.at(node, 'history', 'import', address, file)).toPass();
}

const disks = async (net: Network, node: string, ...more: string[]) =>
  (await net.at(node, 'disks', '--json', ...more))
    .split('\n')
    .filter(Boolean)
    .map((line) => JSON.parse(line) as { path: string; name: string; device: string; days_until_full?: number });

const test = base.extend<object, { net: Network }>({
  net: [
    // eslint-disable-next-line no-empty-pattern -- Playwright reads a fixture's needs from this pattern
    async ({}, use) => {
      const exporter = createServer((request, response) => {
        response.setHeader('Content-Type', 'text/plain; version=0.0.4');
        response.end(metrics(request.url?.slice(1) ?? ''));
      });
      await once(exporter.listen(0, '127.0.0.1'), 'listening');
      const net = await Network.up(TOPOLOGY);
      try {
        for (const [host, node] of Object.entries(SITES)) {
          const [path, own] = [`/devices/${host}`, DISKS[host] ?? {}];
          const url = `url=http://127.0.0.1:${(exporter.address() as AddressInfo).port}/${host}`;
          await net.at(node, 'create', path, 'prometheus', url, 'profile=node-exporter', 'poll_interval=1s');
          await expect.poll(() => disks(net, node, path)).toHaveLength(Object.keys(own).length);
          for (const disk of await disks(net, node, path))
            await importPast(net, node, `${disk.path}:used_percent`, own[disk.name] ?? Number);
        }
        await use(net);
      } finally {
        exporter.close();
        await net.down();
      }
    },
    { scope: 'worker', timeout: 180_000 },
  ],
});

const chart = (page: Page, name: string | RegExp) => page.getByRole('img', { name });
const widgetsOf = async (net: Network, path: string) =>
  JSON.parse(JSON.parse(await net.at('hq', 'get', `${path}:widgets`, '--json')).value);

test('compare this week with last, on a dashboard and from Explore', async ({ net, visit }) => {
  await importPast(net, 'hq', '/devices/db01:load1', (ago) => 2 + Math.sin(ago * 2 * Math.PI) - ago / 20);
  const used = (await disks(net, 'hq', '/devices/db01')).map((disk) => `${disk.path}:used`);
  const widgets = [
    { type: 'chart', title: 'Load', variables: ['/devices/db01:load1'] },
    { type: 'chart', title: 'Space', variables: used },
  ];
  await net.at(
    'hq',
    'create',
    '/dashboards/week',
    'dashboard',
    '--label',
    'Week',
    `widgets=${JSON.stringify(widgets)}`,
  );
  const page = await visit('dashboards');
  expect(await take(compareSteps(page, 'Week', 'Load'))).toBeLessThanOrEqual(9);
  await expect(chart(page, /Load1, 7 d earlier$/)).toBeVisible();
  await expect(chart(page, /^Chart of db01 · \/(var)?, db01 · \/(var)?$/)).toBeVisible();
  await inspect(page, 'compare');

  await page.getByRole('link', { name: 'Open Load in Explore' }).click();
  await expect(page.getByRole('row', { name: /7 d earlier/ })).toBeVisible();
  await button(page, 'Chart actions').click();
  await button(page, 'Add to a dashboard…').click();
  await page.getByRole('combobox', { name: /^Dashboard/ }).selectOption('Week');
  await submit(page, 'Add');
  await expect(chart(page, /7 d earlier$/)).toHaveCount(2);
});

test('a dashboard for any host, a row for each, and its copy', async ({ net, visit }) => {
  const page = await visit('dashboards');
  const steps = anyHostSteps(page, 'db02', /^Load1\b/, 'db01');
  const picker = page.getByRole('combobox', { name: 'Host' });
  expect(steps.length).toBeLessThanOrEqual(9);
  await take(steps.slice(0, -2));
  await expect(page.getByRole('dialog')).toContainText(/Offers 3: db01, db02, files\s*1 of 1 widget will follow it/);
  await inspect(page, 'pickers');
  await take(steps.slice(-2, -1));
  await expect(picker).toHaveValue('/devices/db02');
  await expect(chart(page, 'Chart of db02 · Load1')).toBeVisible();
  await take(steps.slice(-1));
  await expect(chart(page, 'Chart of db01 · Load1')).toBeVisible();

  await button(page, 'Dashboard actions').click();
  await button(page, 'Duplicate…').click();
  await fill(page, { Name: 'All hosts' });
  await submit(page, 'Duplicate');
  await expect(page.getByRole('heading', { name: 'All hosts' })).toBeVisible();
  await button(page, 'Dashboard actions').click();
  await button(page, 'Pickers…').click();
  await page.getByLabel('Repeat its widgets').check();
  await submit(page, 'Save');
  for (const host of Object.keys(SITES)) await expect(chart(page, `Chart of ${host} · Load1`)).toBeVisible();
  await inspect(page, 'rows');
  await picker.selectOption({ label: 'files' });
  await expect(chart(page, /^Chart of/)).toHaveCount(1);

  // Without its picker, a widget keeps what was picked. The original is not affected.
  await button(page, 'Dashboard actions').click();
  await button(page, 'Pickers…').click();
  await submit(page, 'Remove');
  await submit(page, 'Save');
  await expect(picker).toHaveCount(0);
  expect(await widgetsOf(net, '/dashboards/all-hosts')).toMatchObject([
    { variables: ['/sites/berlin/devices/files:load1'] },
  ]);
  expect(await widgetsOf(net, '/dashboards/overview')).toMatchObject([{ variables: ['${host}:load1'] }]);
});

test('which disk is full first, a limit on it, a clean-up and a lost site', async ({ net, visit }) => {
  const ranking = async (...more: string[]) =>
    (await disks(net, 'hq', ...more)).map((disk) => `${disk.device} ${disk.name} ${disk.days_until_full ?? '-'}`);
  await expect
    .poll(ranking, { timeout: 40_000 })
    .toEqual([
      '/devices/db02 /var 10',
      '/devices/db01 /var 40',
      '/sites/berlin/devices/files /srv 100',
      '/devices/db01 / -',
      '/devices/db02 / -',
    ]);
  expect(await ranking('--user', 'dba')).toEqual(['/devices/db01 /var 40', '/devices/db01 / -']);
  await expect(ranking('/devices/db02', '--user', 'dba')).rejects.toThrow('nothing is there that you may see');

  const page = await visit('devices');
  expect(await take(fullFirstSteps(page))).toBeLessThanOrEqual(9);
  await expect(page.getByRole('dialog')).toContainText('db02 · /var will be full in 10 days');
  await inspect(page, 'forecast');
  await page.keyboard.press('Escape');
  await inspect(page, 'disks');
  await diskRows(page).first().getByRole('link').click();
  await expect(page.getByRole('table', { name: 'File systems' })).toContainText(/Days until full.*10 d/s);
  await inspect(page, 'device');

  await go(page, 'disks');
  const alerts = () => net.at('hq', 'alerts', '--json');
  expect(await alerts()).not.toContain('days_until_full');
  await button(page, 'Alert before a disk is full').click();
  await submit(page, 'Add limit');
  await expect(page.getByRole('dialog')).toHaveCount(0);
  await net.at('hq', 'set', '/alerts/disk-full-soon:delay', '0s');
  await expect.poll(alerts).toContain('db02: the disk /var will be full in 10 days');
  expect((await alerts()).match(/the disk \S+ will be full/g)).toHaveLength(1);

  // A restart must not end the alert, although the trend is not stored.
  const idOf = async () => /.*will be full.*/.exec(await alerts())?.[0].match(/"id":"[^"]+"/)?.[0];
  const raised = await idOf();
  await net.topology('stop', 'hq');
  await net.topology('start', 'hq');
  await expect.poll(ranking).toContain('/devices/db02 /var 10');
  expect(await idOf()).toBe(raised);

  Object.assign(DISKS.db02 ?? {}, { '/var': () => 30 });
  await expect.poll(ranking).toContain('/devices/db02 /var -');
  await expect.poll(alerts).not.toContain('will be full');

  await net.topology('stop', 'berlin');
  await page.reload();
  await expect(diskRows(page).last()).toContainText(/files.*Unknown/s, { timeout: 30_000 });
  await expect(page.getByText('No current reading of 1 disk')).toBeVisible();
});
