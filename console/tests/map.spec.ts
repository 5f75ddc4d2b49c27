// The map of a site's network and its busiest ports, seen from the tier above.
import { expect } from '@playwright/test';
import { spawn } from 'node:child_process';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { inspect } from './accessible';
import { button } from './fixtures';
import { Network, program } from './network';
import { test } from './story';

const TOPOLOGY = `
network: cabled
nodes:
  hq: {}
  paris: {contexts: {/system: {label: Paris office}}}
links:
  - {provider: paris, consumer: hq, dials: provider, export: {paths: ["/**"]}, mount: /sites/paris}
users:
  hq:
    viewer: [{pattern: "/**", right: view}]
    bob: [{pattern: "/sites/paris/devices/dist-02/**", right: none}, {pattern: "/sites/**", right: view}]
`;
const LABEL = '第二配電室アクセススイッチ（北棟三階東側ラック）002';
const patiently = expect.configure({ timeout: 120_000 });

test('find the busiest port of a site, and follow its cables', async ({ browser }) => {
  test.setTimeout(900_000);
  const net = await Network.up(TOPOLOGY);
  const [settings, faults] = [join(net.home, 'site.yaml'), join(net.home, 'faults.txt')];
  writeFileSync(faults, 'dist-02 port-saturated\n');
  const site = ['topology', 'site', settings, '--switches', '6', '--port', '0', '--faults', faults];
  const agents = spawn(program, site, { stdio: 'ignore' });
  const listed = async (...args: string[]) =>
    (await net.at('hq', ...args, '--json'))
      .split('\n')
      .filter(Boolean)
      .map((line) => JSON.parse(line));
  try {
    await patiently.poll(() => existsSync(settings)).toBe(true);
    const declared = readFileSync(settings, 'utf8')
      .replaceAll('settings: {', 'settings: {poll_interval: 3s, ')
      .replace('access-002: {', `access-002: {label: ${LABEL}, `);
    writeFileSync(settings, declared);
    await net.at('paris', 'apply', settings);
    const DIST = '/sites/paris/devices/dist-02';
    await patiently.poll(() => listed('ports', '--limit', '1')).toMatchObject([{ device: DIST, port: 'Gi1/0/3' }]);

    const page = await net.signIn(browser, 'hq', 'viewer');
    const map = page.getByRole('region', { name: 'Map', exact: true });
    const device = (name: string) => map.getByRole('link', { name: new RegExp(`^${name} `) });
    const ports = page.getByRole('region', { name: 'Busiest ports' });
    const rows = ports.locator('tbody tr');
    const panel = page.getByLabel('Context', { exact: true });
    const refresh = () => page.evaluate(() => document.dispatchEvent(new Event('visibilitychange')));
    const soon = (check: () => Promise<void>) => patiently(() => refresh().then(check)).toPass();
    const briefly = expect.configure({ timeout: 2000 });

    await test.step('by clicking only', async () => {
      await page.getByRole('navigation', { name: 'Views', exact: true }).getByRole('link', { name: 'Devices' }).click();
      await page.getByRole('link', { name: 'Cables' }).click();
      await patiently(rows.first()).toContainText(/dist-02\s*Gi1\/0\/3\s*\d+ %\s*[\d.]+ [MG]bit\/s/);
      await expect(page.getByLabel('Site', { exact: true })).toHaveValue('/sites/paris');
      await soon(() => briefly(map.getByText('Load unknown')).toHaveCount(0));
      await soon(() => briefly(map.getByRole('status')).toHaveText('13 of 13 devices'));
      await expect(map.getByRole('link', { name: /^Cable dist-01 .* – core-1 .*bit\/s · .*%, from it/ })).toBeVisible();
      await inspect(page, 'map');
      await rows.first().getByRole('link', { name: 'Gi1/0/3' }).click();
      await expect(panel).toContainText('Gi1/0/3');
      await page.keyboard.press('Escape');
      await device(LABEL).click();
      await expect(panel.getByRole('heading', { name: LABEL })).toBeVisible();
      await page.keyboard.press('Escape');
    });

    await test.step('the keyboard follows cables', async () => {
      await device(LABEL).focus();
      await page.keyboard.press('ArrowLeft');
      await expect(device('dist-01')).toBeFocused();
      await page.keyboard.press('ArrowDown');
      await expect(device('dist-02')).toBeFocused();
    });

    await test.step('sorting and filtering cover the ports that are not among the busiest', async () => {
      await expect(rows).toHaveCount(100);
      await ports.getByRole('button', { name: 'Device' }).click();
      await patiently(rows.nth(47)).toContainText(/access-001\s*Gi1\/0\/48/);
      await ports.getByLabel('Filter ports').fill('core-2 Gi1/0/30');
      await patiently(rows).toHaveText([/core-2\s*Gi1\/0\/30\s*Down/]);
      await ports.getByLabel('Filter ports').fill('dist-02 Gi1/0/3');
      await map.getByLabel('Find a device on the map').fill('router-2');
      await expect(device('router-2')).toBeInViewport();
      await expect(device('router-1')).toHaveCount(0);
      await button(page, 'All').click();
    });

    await test.step('a user gets nothing of a device that is hidden', async () => {
      const seen = await listed('ports', '--limit', '0', '--user', 'bob');
      expect(seen.length).toBeGreaterThan(200);
      expect(seen.filter((port) => port.device === DIST)).toEqual([]);
    });

    await test.step('a switch that dies is not the busiest, and not idle', async () => {
      writeFileSync(faults, 'dist-02 port-saturated\ndist-02 dead\n');
      await soon(() => briefly(device('dist-02')).toContainText('Down'));
      await soon(() => briefly(rows.first()).toContainText(/Gi1\/0\/3\s*(Stale|Unknown)/));
      await soon(() => briefly(map.getByRole('link', { name: /^Cable dist-02 .* – core-1 .*: Down/ })).toBeVisible());
      expect((await listed('ports', '--limit', '1'))[0].device).not.toBe(DIST);
      await button(page, /^Problems/).click();
      await inspect(page, 'dead');
      await button(page, 'All').click();
    });

    await test.step('nothing of an unreachable site is current', async () => {
      await net.topology('stop', 'paris');
      await soon(() => briefly(device('core-1')).toContainText('Stale'));
      await soon(() => briefly(map.getByRole('link', { name: /^Cable dist-01 .* – core-1 .*: Stale/ })).toBeVisible());
      await expect(map.getByRole('link', { name: /^Cable [^:]*: to / })).toHaveCount(0);
      const all = await listed('ports', '--limit', '0');
      expect(all.filter((port) => port.traffic === 'good')).toEqual([]);
      // Now that no value changes, a cable's directions can be compared with its port's.
      const cable = (await listed('neighbours')).find((one) => one.b.endsWith('/dist-01'));
      expect(all.find((port) => port.interface === cable.a_interface)).toMatchObject({
        out_bps: cable.a_to_b_bps,
        in_bps: cable.b_to_a_bps,
        out_percent: cable.a_to_b_percent,
      });
    });
    await page.context().close();
  } finally {
    agents.kill();
    await net.down();
  }
});
