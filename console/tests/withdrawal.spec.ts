// A site narrows its export and purges it, while headquarters keeps its stored report.
import { expect } from '@playwright/test';
import { button, go, submit } from './fixtures';
import { Network } from './network';
import { test } from './story';

const TOPOLOGY = `
network: withdrawal
nodes:
  hq:
    contexts:
      /reports/monthly: {kind: availability-report, period: 1h, schedule: "0 6 1 * *"}
  kiel:
    devices:
      /devices/pump: {kind: simulator, points: 0, poll_interval: 1s}
      /devices/vault: {kind: simulator, points: 0, poll_interval: 1s}
links:
  - {provider: kiel, consumer: hq, dials: provider, export: {paths: ["/devices/**"]}, mount: /sites/kiel}
`;

let net: Network;
test.beforeAll(async () => {
  net = await Network.up(TOPOLOGY);
});
test.afterAll(() => net.down());

test('narrow an export, and purge what it no longer has', async ({ browser }, { outputDir }) => {
  await expect.poll(() => net.at('hq', 'get', '/sites/kiel/devices/vault:setpoint').catch(String)).toContain('good');
  await net.at('hq', 'call', '/reports/monthly:store');

  const page = await net.signIn(browser, 'kiel');
  const dialog = page.getByRole('dialog');
  await go(page, 'tree?path=/exports/hq');
  await page.getByLabel('Paths', { exact: true }).fill('/devices,/devices/pump/**');
  await button(page, 'Save').click();
  await expect(dialog).toContainText('hq and the nodes above it will lose 1 context (/devices/vault)');
  await page.screenshot({ path: `${outputDir}/narrow.png` });
  expect(await net.at('kiel', 'get', '/exports/hq:paths')).not.toContain('pump');
  await submit(page, 'Save');
  await expect(page.getByText('Settings saved')).toBeVisible();

  await go(page, 'tree?path=/links/hq');
  await expect(page.getByRole('navigation', { name: 'Path' })).toHaveText('/links/hq');
  await button(page, 'Actions').click();
  await button(page, 'Purge withdrawn history…').click();
  await expect(dialog).toContainText('/devices/vault');
  await page.screenshot({ path: `${outputDir}/purge.png` });
  await submit(page, 'Purge');
  await expect(page.getByText(/^Purged\./)).toBeVisible();
  await page.context().close();

  await expect
    .poll(() => net.at('hq', 'report', '/reports/monthly', '--list'), { timeout: 30_000 })
    .toContain('for administrators only');
  const hq = await net.signIn(browser, 'hq');
  await go(hq, 'reports?saved=/reports/monthly');
  await expect(hq.getByRole('region', { name: 'Stored runs' })).toContainText('only administrators can read it');
  await hq.screenshot({ path: `${outputDir}/report.png` });
  await hq.context().close();
});
