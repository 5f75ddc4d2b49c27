// The demo's office, with faults that the story chooses, seen from the tier above.
import { expect, type Page } from '@playwright/test';
import axe from 'axe-core';
import { spawn } from 'node:child_process';
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { button, fill, go, submit } from './fixtures';
import { Network, program } from './network';
import { test } from './story';

const TOPOLOGY = `
network: office
nodes:
  hq: {}
  paris: {}
links:
  - {provider: paris, consumer: hq, dials: provider, export: {paths: ["/**"], right: configure}, mount: /sites/paris}
users:
  hq:
    viewer: [{pattern: "/**", right: view}]
`;
const DEVICES = '/sites/paris/devices';
const SWITCH = `${DEVICES}/access-001`;
const patiently = expect.configure({ timeout: 120_000 });

/** Runs axe-core and takes a picture, in both themes and at the width of a phone. */
async function inspect(page: Page, name: string) {
  await patiently(page.getByLabel('Loading')).toHaveCount(0);
  await page.evaluate(axe.source);
  for (const [colorScheme, width] of [
    ['dark', 1440],
    ['light', 390],
    ['light', 1440],
  ] as const) {
    await page.setViewportSize({ width, height: 900 });
    await page.emulateMedia({ colorScheme, reducedMotion: 'reduce' });
    await page.screenshot({ path: test.info().outputPath(`${name}-${colorScheme}-${width}.png`) });
    const { violations } = await page.evaluate(() => (globalThis as unknown as { axe: typeof axe }).axe.run());
    const found = violations.map((v) => `${v.id}: ${v.nodes[0]?.html} ${v.nodes[0]?.failureSummary}`);
    expect.soft(found, `${name}, ${colorScheme}, ${width}`).toEqual([]);
  }
}

test('review the checks of a site, override and accept them, and switch notifications on', async ({ browser }) => {
  test.setTimeout(900_000);
  const net = await Network.up(TOPOLOGY);
  const [settings, faults] = [join(net.home, 'site.yaml'), join(net.home, 'faults.txt')];
  const recording = join(net.home, 'plain.snmprec');
  writeFileSync(
    recording,
    '1.3.6.1.2.1.1.2.0|6|1.3.6.1.4.1.32473.1\n1.3.6.1.2.1.1.3.0|67|9000000\n1.3.6.1.2.1.1.5.0|4|plain\n',
  );
  const office = ['--switches', '3', '--port', '0', '--faults', faults, '--recording', recording];
  const agents = spawn(program, ['topology', 'site', settings, ...office], {
    stdio: 'ignore',
  });
  try {
    await patiently.poll(() => existsSync(settings)).toBe(true);
    await net.at('paris', 'set', '/checks:notify', 'false');
    await net.at('paris', 'apply', settings);
    await net.at('paris', 'set', '/devices/access-001:poll_interval', '5s');

    const page = await net.signIn(browser, 'hq');
    const rows = page.getByRole('region', { name: 'Checks', exact: true }).locator('tbody tr');
    const filter = page.getByLabel('Filter checks');
    const port = rows.filter({ hasText: 'Port down' }).filter({ has: page.getByText('Gi1/0/1', { exact: true }) });

    await test.step('problems come first', async () => {
      await go(page, `tree?path=${SWITCH}&tab=checks`);
      await filter.fill('port-down', { timeout: 120_000 });
      await patiently(port).toContainText('OK'); // only a port that was up can be down
      await filter.clear();
      await page.mouse.move(0, 0); // rows keep their places under the pointer
      writeFileSync(faults, 'access-001 fan\naccess-001 port-down\n');
      await patiently(rows.first()).toContainText('Fan 2');
      await patiently(rows.nth(1)).toContainText(/Warning\s*Port down/);
      await expect(page.getByText(/^Not watched on this device: disks, arrays/)).toBeVisible();
      await inspect(page, 'device');
    });

    await test.step('a folder is paged, and its filter searches every page', async () => {
      await go(page, `tree?path=${DEVICES}&tab=checks`);
      await patiently(rows.first()).toContainText(/access-001.*Fan 2/);
      await expect(rows).toHaveCount(100);
      await inspect(page, 'folder');
      await button(page, 'Next').click();
      await patiently(page.getByText('101–200 of')).toBeVisible();
      // A sort begun on the second page covers all checks, and shows its first page.
      await button(page, 'Check').click();
      await patiently(page.getByText(/1–100 of\s+\d/)).toBeVisible();
      await expect(button(page, 'Check')).toBeFocused();
      await expect(page.getByText('Sorted: only')).toHaveCount(0);
      await filter.fill('ups-01 ups-on-battery');
      await patiently(rows).toHaveText([/OK\s*UPS on battery/]);
    });

    await test.step('a read-only user has no controls', async () => {
      const viewer = await net.signIn(browser, 'hq', 'viewer');
      await go(viewer, `tree?path=${SWITCH}&tab=checks`);
      const table = viewer.getByRole('region', { name: 'Checks', exact: true });
      await patiently(table).toContainText('Fan 2');
      await expect(table.locator('tbody').getByRole('button')).toHaveCount(0);
      await button(viewer, 'Review…').click();
      await expect(viewer.getByRole('dialog')).toContainText('Needs configure');
      await viewer.context().close();
    });

    await test.step('override a threshold, and reset it', async () => {
      await go(page, `tree?path=${SWITCH}&tab=checks`);
      await patiently(page.getByRole('heading', { name: 'access-001' })).toBeVisible();
      await filter.fill('reboot');
      await patiently(rows).toContainText('≤ 15 min');
      await filter.fill('temperature hotspot');
      await patiently(rows).toHaveText([/OK.*Device limit/s]);
      const dialog = page.getByRole('dialog');
      await button(page, /^Override/).click();
      await dialog.getByLabel('Warn above').fill('500');
      await submit(page, 'Save');
      await expect(dialog.getByRole('alert')).toContainText('beyond the critical threshold');
      await dialog.getByLabel('Warn above').fill('5');
      await submit(page, 'Save');
      await patiently(rows).toHaveText([/Warning.*≥\s5\s°C.*Override/s]);
      expect(await net.at('paris', 'checks', 'overrides')).toContain('/devices/access-001/');

      await button(page, /^Override/).click();
      await patiently(dialog.getByLabel('Warn above')).toHaveValue('5');
      await inspect(page, 'override');
      await dialog.getByText('Advanced').click();
      await dialog.getByLabel('Enabled').selectOption('No');
      await submit(page, 'Save');
      await patiently(rows).toContainText('Disabled');
      await button(page, /^Override/).click();
      await button(page, /^Reset/).click();
      await patiently(rows).toHaveText([/OK.*Device limit/s]);
      await expect(rows).not.toContainText(/override/i);
    });

    await test.step('make the ports with some names critical', async () => {
      await filter.fill('port-down');
      await port.getByRole('button', { name: /^Override/ }).click();
      const dialog = page.getByRole('dialog');
      await dialog.getByLabel('Applies to').selectOption(SWITCH);
      await dialog.getByLabel(/^Name/).fill('gi1/0/1,Te*');
      await dialog.getByLabel('Severity').selectOption('critical');
      await inspect(page, 'ports');
      await submit(page, 'Save');
      await patiently(port).toContainText(/Critical.*Alerts: critical/s);
      await expect(rows.filter({ has: page.getByText('Gi1/0/2', { exact: true }) })).not.toContainText('Alerts:');
    });

    await test.step('accept a port that is down', async () => {
      await filter.fill('port-down');
      await port.getByRole('button', { name: /^Accept/ }).click();
      await submit(page, 'Accept');
      await patiently(port).toContainText('Unused');
    });

    await test.step('list the cables', async () => {
      await page.getByRole('link', { name: 'Neighbours', exact: true }).first().click();
      await patiently(page.getByRole('table', { name: 'Cables' })).toContainText(/core-1.*Seen/s);
      await inspect(page, 'neighbours');
    });

    await test.step('a device without health values says so', async () => {
      await go(page, `tree?path=${DEVICES}/recording-1`);
      await patiently(page.getByRole('status').filter({ hasText: 'No profile gives health values' })).toBeVisible();
    });

    await test.step('switch notifications on', async () => {
      await go(page, 'alerts');
      const fan = page.getByRole('row').filter({ hasText: 'Fan 2' });
      await patiently(fan).toContainText('Not notified');
      await expect(page.getByText('Checks at paris notify nobody.')).toBeVisible();
      await button(page, 'Review…').click();
      await inspect(page, 'quiet');
      await button(page, 'Switch on at paris').click();
      await patiently(page.getByText('Checks at paris notify nobody.')).toBeHidden();
      await patiently(fan).not.toContainText('Not notified');
      await go(page, `tree?path=${SWITCH}&tab=checks`);
      await filter.clear();
    });

    await test.step('define an alert with two levels', async () => {
      await go(page, 'definitions');
      await button(page, 'Add alert definition').first().click();
      await fill(page, { Name: 'low', Watch: '/devices/*:level', 'Warning at': '20', 'Critical at': '10' });
      await fill(page, { Direction: 'below', Hysteresis: '2' });
      await page.screenshot({ path: test.info().outputPath('definition.png') });
      await submit(page, 'Add alert definition');
      await patiently(page.getByRole('dialog')).toBeHidden();
      expect(await net.at('hq', 'get', '/alerts/low:critical_at')).toContain('10');
    });

    await test.step('an unreachable site is not OK', async () => {
      await go(page, `tree?path=${SWITCH}&tab=checks`);
      await patiently(rows.first()).toBeVisible();
      await net.topology('stop', 'paris');
      await patiently(page.getByText('The state of these checks is unknown')).toBeVisible();
      await expect(rows).toHaveCount(0);
      await inspect(page, 'unreachable');
    });
  } finally {
    agents.kill();
    await net.down();
  }
});
