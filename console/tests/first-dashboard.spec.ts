import type { Page } from '@playwright/test';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { inspect } from './accessible';
import { button, expect, fill, go, submit } from './fixtures';
import { dashboardSteps, take } from './short-tasks';
import { test } from './solo';

const charts = (page: Page) => page.getByRole('img', { name: /^Chart of/ });

test('a dashboard of three devices takes nine steps', async ({ own, alice: page }) => {
  for (const type of ['pump', 'meter', 'door'])
    await own.at('hq', 'create', `/devices/${type}`, 'plant', `type=${type}`, 'poll_interval=1s');
  const steps = dashboardSteps(page, { pump: [/^Flow/], meter: [/^Voltage/], door: [/^Locked/] });
  expect(await take(steps)).toBeLessThanOrEqual(9);
  await expect(page.getByRole('main').getByRole('heading')).toHaveText([
    'Overview',
    'pump · Flow',
    'meter · Voltage',
    'door · Locked',
  ]);
  await expect(page.getByRole('region', { name: 'door · Locked' })).toContainText(/Yes|No/);
  await expect(charts(page)).toHaveCount(2);
  await inspect(page, 'dashboard');

  await take(steps.slice(0, -1));
  await inspect(page, 'new-dashboard');
  await submit(page, 'Create');
  await expect(page.getByRole('heading', { name: 'Overview 2' })).toBeVisible();
});

test('a chart that was loaded before the first value soon shows it', async ({ own, alice: page }) => {
  await own.at('hq', 'create', '/devices/pump', 'plant', 'type=pump', 'poll_interval=1s');
  const flow = /api\/v1\/history\/.*flow/;
  const empty = { type: 'float64', step: '1m', recording: true, rollups: [], missing: [] };
  await page.route(flow, (route) => route.fulfill({ json: empty }));
  await take(dashboardSteps(page, { pump: [/^Flow/] }));
  await expect(page.getByText('No good values in this range')).toBeVisible();

  await page.unroute(flow);
  await expect(charts(page)).toHaveCount(1);
});

test('a chart of a device that is down survives a second chart', async ({ own, alice: page }) => {
  for (const name of ['broken', 'working'])
    await own.at('hq', 'create', `/devices/${name}`, 'plant', 'type=pump', 'poll_interval=1s');
  await expect(() => own.at('hq', 'call', '/devices/broken:disconnect', 'for=10m')).toPass();
  await take(dashboardSteps(page, { broken: [/^Flow/] }, 'Pumps'));
  const broken = page.getByRole('region', { name: 'broken · Flow' });
  await expect(broken).toContainText('No good value from broken');

  await button(page, 'Edit').click();
  await button(page, 'Add widget').click();
  await button(page, 'Chart').click();
  await button(page, 'Add variables').click();
  await page.getByRole('dialog').getByRole('button', { name: 'working' }).click();
  await page.getByRole('checkbox', { name: /^Flow/ }).check();
  await submit(page, 'Choose');
  await submit(page, 'Add');
  await button(page, 'Save').click();
  await expect(page.getByRole('img', { name: 'Chart of working' })).toBeVisible();
  await expect(broken).toContainText('No good value from broken');
});

test('the traffic of a port is shown in bits, and its limits stay in bytes', async ({ own, alice: page }) => {
  const exporter = createServer((_, response) => {
    const bytes = Math.round(performance.now() * 50_000); // 400 Mbit/s
    response.setHeader('Content-Type', 'text/plain; version=0.0.4');
    response.end(`node_network_receive_bytes_total{device="eth0"} ${bytes}\n`);
  });
  await once(exporter.listen(0, '127.0.0.1'), 'listening');
  try {
    const url = `url=http://127.0.0.1:${(exporter.address() as AddressInfo).port}/metrics`;
    await own.at('hq', 'create', '/devices/web', 'prometheus', url, 'profile=node-exporter', 'poll_interval=2s');
    const address = '/devices/web/interfaces/eth0:in_rate';
    await expect(async () => expect(await own.at('hq', 'get', address, '--json')).toContain('"good"')).toPass({
      timeout: 30_000,
    });
    const widgets = [
      { type: 'gauge', title: 'Uplink', variables: [address], max: 125e6, warning: 25e6, critical: 100e6 },
      { type: 'chart', title: 'Traffic', variables: [address], warning: 25e6 },
    ];
    await own.at('hq', 'create', '/dashboards/ports', 'dashboard', 'range=1m', `widgets=${JSON.stringify(widgets)}`);
    await go(page, 'dashboards?path=/dashboards/ports');
    await expect(page.getByRole('region', { name: 'Uplink' })).toContainText(
      /Warning\s*[34]\d\d\S*\sMbit\/s.*1 Gbit\/s/s,
    );
    await inspect(page, 'ports');

    await button(page, 'Edit').click();
    await button(page, 'Edit Uplink').click();
    await expect(page.getByLabel('Warning at (Mbit/s)')).toHaveValue('200');
    await fill(page, { 'Warning at (Mbit/s)': '600' });
    await submit(page, 'Apply');
    await button(page, 'Save').click();
    await page.getByRole('link', { name: 'Open Traffic in Explore' }).click();
    await expect(page.getByRole('row', { name: /In rate/ })).toContainText(/[34]\d\d\S* Mbit\/s/);
    expect(await own.at('hq', 'get', '/dashboards/ports:widgets', '--json')).toContain(':75000000,');
  } finally {
    exporter.close();
  }
});
