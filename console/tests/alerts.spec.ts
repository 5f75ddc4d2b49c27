// Groups of alerts, maintenance, closed alerts and the shift summary, on a network of their own.
import { expect, request, type Page } from '@playwright/test';
import axe from 'axe-core';
import { button, go } from './fixtures';
import { Network } from './network';
import { openTab } from './short-tasks';
import { test } from './story';

const NOISY = '東京第二データセンター 北棟 地下機械室';
const QUIET = 'محطة ضخ المياه الشمالية';
const fans = Array.from({ length: 40 }, (_, i) => `      /devices/fan-${i}: {kind: simulator, poll_interval: 1m}`);
const TOPOLOGY = `
network: shifts
nodes:
  hq: {}
  noisy:
    devices:
${fans.join('\n')}
    contexts:
      /alerts/loud: {kind: alert, watch: "/devices/*:setpoint", when: value > -1, severity: error, message: "{name} is loud"}
  quiet:
    devices:
      /devices/oven: {kind: simulator, label: Annealing oven, poll_interval: 1s}
    contexts:
      /alerts/hot: {kind: alert, watch: "/devices/*:setpoint", warning_at: 80, critical_at: 90, close_after: 0s, message: "{name} is hot"}
links:
  - {provider: noisy, consumer: hq, dials: provider, export: &all {paths: ["/**"], right: configure}, mount: /sites/noisy}
  - {provider: quiet, consumer: hq, dials: provider, export: *all, mount: /sites/quiet}
users:
  hq:
    alice: [{pattern: "/**", right: configure}]
`;

/** Runs axe-core and takes a picture, on a phone in the dark theme and on a desktop in the light one. */
async function inspect(page: Page, name: string) {
  await expect(page.getByLabel('Loading')).toHaveCount(0);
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

test('a noisy site hides no other, and the shift is handed over', async ({ browser }) => {
  test.setTimeout(600_000);
  const net = await Network.up(TOPOLOGY);
  try {
    // A busy machine raises the nodes' built-in alerts, which would change the counts.
    for (const line of (await net.at('hq', 'find', '--kind', 'alert', '--json')).split('\n').filter(Boolean)) {
      const { path } = JSON.parse(line);
      if (/\/(history-.*|.*disk-full|checks|clock-skew|.*link-down)$/.test(path))
        await net.at('hq', 'set', `${path}:enabled`, 'false');
    }
    const client = await request.newContext({ ignoreHTTPSErrors: true });
    for (const [node, label] of Object.entries({ noisy: NOISY, quiet: QUIET })) {
      const url = `${net.url(node)}api/v1`;
      const session = await client.post(`${url}/session`, { data: { name: 'admin', password: net.password(node) } });
      const headers = { Authorization: `Bearer ${(await session.json()).token}` };
      await expect(await client.patch(`${url}/settings/system`, { data: { label }, headers })).toBeOK();
    }
    await client.dispose();
    const heat = (value: number) => expect(() => net.at('quiet', 'set', '/devices/oven:setpoint', `${value}`)).toPass();
    await heat(85);
    const page = await net.signIn(browser, 'hq', 'alice');
    const rows = page.getByRole('grid', { name: 'Alerts' }).getByRole('row');
    const panel = page.getByRole('complementary', { name: 'Alert' });

    await test.step('Situation groups by site, worst first', async () => {
      await go(page, 'situation');
      await expect(rows).toContainText([NOISY, QUIET, 'oven is hot']);
      await expect(rows.first()).toContainText(/40 error.*\d+ shown, \d+ more/s);
      await expect(rows.last()).toContainText('oven is hot');
      await expect(rows.last()).toBeInViewport({ ratio: 1 });
      await inspect(page, 'situation');
      await heat(95);
      await expect(rows).toContainText([QUIET, 'oven is hot', NOISY]);
      await button(page, NOISY).click();
      await expect(page.getByRole('grid', { name: 'Alerts' })).toHaveAttribute('aria-rowcount', '43');
    });

    await test.step('the panel has the chart with both limits', async () => {
      await rows.nth(1).getByText('oven is hot').click();
      const chart = panel.getByRole('figure');
      await expect(chart).toContainText(/Warning at\s+80.*Critical at\s+90/s);
      await expect(chart.getByRole('img', { name: /^Chart of/ })).toBeVisible();
      await inspect(page, 'panel');
    });

    await test.step('the URL holds the grouping, and a group is selected as one', async () => {
      await go(page, 'alerts');
      await page.getByLabel('Group alerts').selectOption('device');
      await expect(page).toHaveURL(/group=device/);
      await expect(rows.first()).toContainText('Annealing oven');
      await go(page, 'alerts?group=definition');
      await expect(rows).toContainText(['hot', 'oven is hot', '40 error']);
      await inspect(page, 'groups');
      await rows.nth(2).getByLabel('Select group').check();
      await expect(page.getByText('40 selected')).toBeVisible();
      await button(page, 'Clear selection').click();
      await net.at('hq', 'alerts', 'shelve', JSON.parse(await net.at('quiet', 'alerts', '--json')).id, '--for', '1h');
    });

    await test.step('maintenance is not shelving, and does not colour a site', async () => {
      await go(page, 'situation');
      const site = page.getByRole('region', { name: 'Sites' }).getByRole('link', { name: NOISY });
      await expect(site).toHaveAttribute('data-tone', 'error');
      await net.at('hq', 'create', '/alerts/work', 'maintenance', 'paths=/sites/noisy', 'until=2099-01-01T00:00:00Z');
      await expect(site).toContainText('In maintenance');
      await expect(site).not.toHaveClass(/abnormal/);
      await expect(page.getByRole('link', { name: '1 shelved' })).toBeVisible();
      await inspect(page, 'maintenance');
      await page.getByRole('link', { name: '40 in maintenance' }).click();
      await expect(button(page, /^Shelved/)).toHaveText(/Shelved\s*1$/);
      await expect(button(page, /^In maintenance/)).toHaveText(/40$/);
    });

    await test.step('a closed alert is found in its period, and in no other', async () => {
      await heat(20);
      await expect.poll(() => net.at('hq', 'alerts', 'closed')).toContain('oven is hot');
      await openTab(page, 'History');
      const closed = page.getByRole('table', { name: 'Closed alerts' });
      await expect(closed.getByRole('row').last()).toContainText(/Critical.*oven is hot.*Annealing oven/s);
      await inspect(page, 'closed');
      await closed.getByRole('link', { name: 'oven is hot' }).click();
      await expect(panel.getByRole('figure')).toContainText(/Critical at\s+90/);
      await go(page, 'alert-history?show=closed&from=2020-01-01T00:00:00Z&until=2020-01-02T00:00:00Z');
      await expect(closed).toContainText('No alerts were found');
    });

    await test.step('the summary counts the shift, and names a site that does not answer', async () => {
      await go(page, 'alert-history?show=summary');
      const totals = page.getByRole('navigation', { name: 'Totals' }).getByRole('link');
      await expect(totals).toContainText([
        'Raised 41',
        'Cleared 1',
        'Withdrawn 0',
        'Shelved 1',
        'Still open 40',
        'In maintenance 40',
      ]);
      await expect(page.getByText('This may be incomplete')).toHaveCount(0);
      await totals.filter({ hasText: 'Shelved' }).click();
      await expect(page.getByRole('table', { name: 'Shelved' })).toContainText('oven is hot');
      await net.at('hq', 'set', '/links/noisy:enabled', 'false');
      await expect.poll(() => net.at('hq', 'alerts', '--path', '/sites/noisy')).toContain('unknown');
      await button(page, '12-hour shift').click();
      await expect(page.getByText('No complete answer from')).toContainText(NOISY);
      await totals.filter({ hasText: 'Still open' }).click();
      await inspect(page, 'summary');
    });

    await test.step('a stopped site in maintenance is marked, and HQ is not', async () => {
      await net.at('hq', 'set', '/alerts/link-down:enabled', 'true');
      await net.at('hq', 'set', '/links/noisy:enabled', 'true');
      await net.topology('stop', 'noisy');
      await go(page, 'situation');
      const marked = page
        .getByRole('region', { name: 'Sites' })
        .getByRole('link')
        .filter({ hasText: /In maintenance/ });
      await expect(marked).toHaveText([new RegExp(`${NOISY}.*unreachable for`, 's')], { timeout: 60_000 });
      await expect(marked).not.toHaveClass(/abnormal/);
    });
    await page.context().close();
  } finally {
    await net.down();
  }
});
