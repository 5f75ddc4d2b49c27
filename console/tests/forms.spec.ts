// Short forms for common tasks, by clicking, at the tier above the site that they concern.
import { expect, type Page } from '@playwright/test';
import axe from 'axe-core';
import { spawn, type ChildProcess } from 'node:child_process';
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { button, fill, go, submit } from './fixtures';
import { Network, program } from './network';
import { openTab, openView } from './short-tasks';
import { test } from './story';

const TOPOLOGY = `
network: forms
nodes:
  hq: {}
  paris:
    devices:
      /devices/oven: {kind: simulator, label: Oven, poll_interval: 1s}
    contexts:
      /alerts/always: {kind: alert, watch: "/devices/oven:state", when: "true", message: The oven is on}
links:
  - {provider: paris, consumer: hq, dials: provider, export: {paths: ["/**"], right: configure, secrets: true}, mount: /sites/paris}
users:
  hq:
    operator: [{pattern: "/**", right: operate}]
`;
const patiently = expect.configure({ timeout: 90_000 });

let net: Network;
let agents: ChildProcess;
let page: Page;

test.describe.configure({ mode: 'default', timeout: 300_000 });

test.beforeAll(async ({ browser }) => {
  test.setTimeout(300_000);
  net = await Network.up(TOPOLOGY);
  const settings = join(net.home, 'site.yaml');
  const office = ['--switches', '2', '--port', '0', '--faults', join(net.home, 'faults.txt')];
  agents = spawn(program, ['topology', 'site', settings, ...office], { stdio: 'ignore' });
  await patiently.poll(() => existsSync(settings)).toBe(true);
  await net.at('paris', 'apply', settings);
  await net.at('hq', 'set', '/alerts/link-down:delay', '0s');
  page = await net.signIn(browser, 'hq');
  page.setDefaultTimeout(90_000);
});

test.afterAll(async () => {
  await page?.context().close();
  agents?.kill();
  await net?.down();
});

/** Runs axe-core and takes a picture, dark on a phone and light on a desktop. */
async function inspect(name: string) {
  await patiently(page.getByLabel('Loading')).toHaveCount(0);
  await page.evaluate(axe.source);
  for (const [colorScheme, width] of [
    ['dark', 390],
    ['light', 1440],
  ] as const) {
    await page.setViewportSize({ width, height: 900 });
    await page.emulateMedia({ colorScheme, reducedMotion: 'reduce' });
    await page.screenshot({ path: test.info().outputPath(`${name}-${width}.png`) });
    const { violations } = await page.evaluate(() => (globalThis as unknown as { axe: typeof axe }).axe.run());
    const found = violations.map((v) => `${v.id}: ${v.nodes[0]?.html} ${v.nodes[0]?.failureSummary}`);
    expect.soft(found, `${name}, ${width}`).toEqual([]);
  }
}

/** Why the node does not notify an alert: '' if it does, and undefined without the alert. */
async function suppressed(node: string, message: string): Promise<string | undefined> {
  const lines = (await net.at(node, 'alerts', '--json')).split('\n').filter(Boolean);
  const alert = lines.map((line) => JSON.parse(line)).find((one) => one.message === message);
  return alert && (alert.suppressed ?? '');
}

const dialog = () => page.getByRole('dialog').last();
const view = (entry: string, tab: string) => openView(page, entry).then(() => openTab(page, tab));
const item = (name: RegExp, level: number) => page.getByRole('treeitem', { name, level }).click();

test('raise one switch’s temperature limit', async () => {
  await view('Devices', 'Tree');
  await item(/^sites/i, 1);
  await item(/^paris/, 2);
  await item(/^Devices/, 3);
  await item(/^access-001/, 4);
  await page.getByRole('link', { name: /^Checks/ }).click();
  await page.getByLabel('Filter checks').fill('temperature hotspot');
  await button(page, /^Override Temperature/).click();
  await fill(page, { 'Warn above': '5', For: '0s' });
  await patiently(dialog()).toContainText('Would have raised 1 alert in the last 7 days (0 critical)');
  await expect(dialog()).toContainText('History has good values for only about');
  await inspect('check');
  await dialog().getByLabel('Applies to').selectOption({ label: 'The device access-001' });
  await fill(page, { 'Warn above': '110', 'Critical above': '120', For: '0s' });
  await patiently(dialog()).toContainText('Would have raised no alert');
  expect(await net.at('paris', 'checks', 'overrides')).not.toContain('access-001');
  await submit(page, 'Save');
  await patiently(page.getByRole('row', { name: /Override Temperature/ })).toContainText(/≥\s110\s°C.*≥\s120\s°C/s);
  expect(await net.at('paris', 'checks', 'overrides')).toMatch(/\/devices\/access-001 .*110/);

  // The switch's own verdict still counts, and the row says why it is critical below the limit.
  await net.at('paris', 'set', '/devices/access-001:poll_interval', '2s');
  writeFileSync(join(net.home, 'faults.txt'), 'access-001 temperature\n');
  await patiently(page.getByRole('row', { name: /Override Temperature/ })).toContainText('The device itself reports');
  writeFileSync(join(net.home, 'faults.txt'), '');
});

test('set a limit on a variable, after seeing what it would have raised', async () => {
  const now = Date.now();
  const rows = [50, 85, 50, 95, 50].map((value, i) => `${new Date(now - (5 - i) * 864e5).toISOString()},${value}`);
  const file = join(net.home, 'past.csv');
  writeFileSync(file, ['time,value', ...rows].join('\n'));
  await net.at('paris', 'history', 'import', '/devices/oven:setpoint', file);

  await go(page, 'tree?path=/sites/paris/devices/oven');
  await button(page, 'Define an alert on Setpoint').click();
  await fill(page, { 'Warn above': '99', 'Critical above': '90' });
  await patiently(dialog()).toContainText(/Not tested: .*beyond the critical threshold/);
  await fill(page, { 'Warn above': '80', For: '1m' });
  await patiently(dialog()).toContainText('Would have raised 2 alerts in the last 7 days (1 critical)');
  await inspect('limit');
  await submit(page, 'Add limit');
  await expect(page.getByRole('dialog')).toHaveCount(0);
  await net.at('paris', 'set', '/devices/oven:setpoint', '50');
  const { path } = JSON.parse(await net.at('paris', 'find', 'oven-setpoint', '--kind', 'alert', '--json'));
  expect(await net.at('paris', 'get', path)).toMatch(/delay +1m.*warning_at +80.*critical_at +90/s);
});

test('pick paths and times, see what a pattern matches, and test a device before adding it', async () => {
  await view('Alerts', 'Maintenance');
  await button(page, 'Advanced…').click();
  await dialog().getByLabel('At node').selectOption('/sites/paris');
  await fill(page, { Paths: '/devices/ofen, /*/oven' });
  await patiently(dialog()).toContainText('/devices/ofen matches nothing');
  await expect(dialog()).toContainText('/*/oven matches 1 context: /devices/oven');
  await inspect('patterns');
  await fill(page, { Paths: '/*/oven' });
  await button(page, 'Choose…').click();
  await dialog().getByLabel('access-001').check();
  await inspect('picker');
  await submit(page, 'Choose');
  await expect(page.getByLabel('Paths', { exact: true })).toHaveValue('/*/oven, /devices/access-001/**');
  await fill(page, { Name: 'picked', Until: '2099-01-15T12:00' });
  await submit(page, 'Add maintenance window');
  await expect(dialog()).toBeHidden();
  expect(await net.at('paris', 'get', '/maintenance/picked:until')).toMatch(/^2099-01-1\dT\d\d:\d\d:00Z/);
  await net.at('paris', 'remove', '/maintenance/picked');

  const address = /127\.\d+\.\d+\.\d+:\d+/.exec(await net.at('paris', 'get', '/devices/access-001:address'))?.[0] ?? '';
  await go(page, 'devices?site=/sites/paris');
  await button(page, 'Add device').first().click();
  await button(page, /^SNMP Switches/).click();
  await fill(page, { Address: '127.0.0.1:0', Community: 'public' });
  await submit(page, 'Test');
  await expect(dialog().getByRole('alert')).toContainText(/port/i);
  await fill(page, { Address: address });
  await submit(page, 'Test');
  await patiently(dialog()).toContainText(/It answered in .* with [\d,]{3,} good values/);
  await fill(page, { Community: 'another' });
  await expect(dialog()).not.toContainText('It answered');
  await submit(page, 'Cancel');
});

test('an operator learns which right maintenance needs', async ({ browser }) => {
  const operator = await net.signIn(browser, 'hq', 'operator');
  await go(operator, 'tree?path=/sites/paris/devices/oven');
  await button(operator, 'Maintenance for…').click();
  await patiently(operator.getByRole('dialog')).toContainText('configure on /sites/paris/maintenance/**');
  await expect(button(operator, 'Start maintenance')).toBeDisabled();
  await operator.context().close();
});

test('put a site into maintenance for two hours', async () => {
  await patiently.poll(() => suppressed('paris', 'The oven is on')).toBe('');
  await view('Devices', 'Tree');
  await item(/^sites/i, 1);
  await item(/^paris/, 2);
  await button(page, 'Maintenance for…').click();
  await button(page, '2 hours').click();
  await inspect('maintenance');
  await submit(page, 'Start maintenance');
  await patiently(page.getByRole('dialog')).toHaveCount(0);
  await patiently.poll(() => suppressed('paris', 'The oven is on')).toBe('maintenance');
  const { until } = JSON.parse(await net.at('paris', 'maintenance', '--json'));
  const [, day, time] = /(\d{8})-(\d{6})-/.exec(await net.at('paris', 'maintenance')) ?? [];
  const opened = Date.parse(`${day}T${time}Z`.replace(/(....)(..)(..T..)(..)/, '$1-$2-$3:$4:'));
  expect(Math.round((Date.parse(until) - opened) / 3_600_000)).toBe(2);

  await net.topology('stop', 'paris');
  await patiently.poll(() => suppressed('hq', 'the link to paris is down')).toBe('maintenance');

  await test.step('a window for an unreachable site is only queued', async () => {
    await go(page, 'tree?path=/sites/paris/devices/oven');
    await button(page, 'Maintenance for…').click();
    await patiently(dialog()).toContainText('Its window will be queued');
    await submit(page, 'Start maintenance');
    await patiently(dialog()).toContainText(/saved at 1 of 2 nodes.*paris\s*Queued/s);
    await inspect('queued');
    await submit(page, 'Done');
    await view('Alerts', 'Maintenance');
    await patiently(page.getByRole('row', { name: /Oven/ })).toContainText('Queued for paris');
    await inspect('windows');
  });

  await test.step('so is a change of its settings', async () => {
    await go(page, 'tree?path=/sites/paris/devices/oven&tab=settings');
    await page.getByText(/more settings$/).click();
    await page.getByLabel('Step', { exact: true }).fill('7');
    await button(page, 'Queue change').click();
    await patiently(page.getByText('Queued until paris is back')).toBeVisible();
    await view('Alerts', 'Maintenance');
  });

  await test.step('end both early', async () => {
    await button(page, 'End the maintenance of Oven').click();
    await submit(page, 'End maintenance');
    await patiently(page.getByText('Maintenance ended')).toBeVisible();
    await button(page, 'End the maintenance of paris').click();
    await submit(page, 'End maintenance');
    await patiently(page.getByText('paris: queued until it answers')).toBeVisible();
    await patiently.poll(() => suppressed('hq', 'the link to paris is down')).toBe('');
    await net.topology('start', 'paris');
    await patiently(page.getByText('No current or planned windows')).toBeVisible();
    await patiently.poll(() => net.at('paris', 'get', '/devices/oven:step')).toMatch(/^7\b/);
    await patiently.poll(() => suppressed('paris', 'The oven is on')).toBe('');
  });
});
