import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { inspect } from './accessible';
import { button, expect, go, submit } from './fixtures';
import { test } from './solo';

test('see the uptime and outages of a website, and limit its response time', async ({ own, alice: page }) => {
  let status = 200;
  const site = createServer((_, response) => setTimeout(() => response.writeHead(status).end(), 60));
  try {
    await once(site.listen(0, '127.0.0.1'), 'listening');
    const url = `http://127.0.0.1:${(site.address() as AddressInfo).port}`;
    await own.at('hq', 'set', '/alerts/checks:enabled', 'true');
    await own.at('hq', 'create', '/devices/shop', 'http', `url=${url}`, 'poll_interval=500ms');
    await go(page, 'tree?path=/devices/shop');
    const year = page.getByRole('listitem').filter({ hasText: '365 days' });
    await expect(year).toContainText(/100 % of only \d+ s observed/);

    expect(await own.at('hq', 'checks', '/devices/shop')).not.toContain('unknown');

    const outages = page.getByRole('table', { name: 'Outages' });
    status = 502;
    await expect(outages).toContainText('No recovery seen');
    status = 200;
    await expect(outages).not.toContainText('No recovery seen');
    await expect(year).toContainText('1 outage');
    await expect(year).not.toContainText('100 %');
    await inspect(page, 'website');

    await button(page, 'Alert when slow').click();
    await expect(page.getByLabel('For', { exact: true })).toHaveValue('6s');
    await page.getByLabel('For', { exact: true }).fill('');
    await page.getByLabel('Warn above').fill('30 ms');
    await page.getByLabel('Critical above').fill('1 min');
    await expect(page.getByRole('dialog')).toContainText(/Would have raised 1 alert .*0 critical/);
    await submit(page, 'Add limit');
    await expect.poll(() => own.at('hq', 'alerts')).toMatch(/warning.*latency/);

    await button(page, 'Alert when slow').click();
    await expect(page.getByLabel('Warn above')).toHaveValue('0.03s');
    await page.getByLabel('Warn above').fill('500');
    await submit(page, 'Change limit');
    await expect(page.getByRole('dialog').getByRole('alert')).toContainText('Give 500 a unit');
    await page.getByLabel('Warn above').fill('');
    await submit(page, 'Change limit');
    await expect(page.getByRole('dialog')).toBeHidden();
    await button(page, 'Alert when slow').click();
    await expect(page.getByLabel('Critical above')).toHaveValue('60s');
    await expect(page.getByLabel('Warn above')).toHaveValue('');
  } finally {
    site.close();
  }
});

test('give a cron job its URL, and revoke it', async ({ own, alice: page }) => {
  await own.at('hq', 'create', '/devices/backup', 'push', 'offline_after=25h');
  await go(page, 'tree?path=/devices/backup');
  await button(page, 'Create job URL').click();
  const url = (await page.getByTestId('command').innerText()).split("'")[1] ?? '';
  const report = () => page.evaluate(async (url) => (await fetch(url, { credentials: 'omit' })).status, url);
  await inspect(page, 'job');
  expect(await report()).toBe(204);
  expect(await own.at('hq', 'get', '/devices/backup/values:exit_code')).toMatch(/^0/);

  await expect(page.getByRole('region', { name: 'Cron job' })).toContainText('with exit code 0');

  await button(page, 'Alert on failure…').click();
  await submit(page, 'Add alert definition');
  await expect.poll(() => own.at('hq', 'export')).toMatch(/values:exit_code/);
  await go(page, 'tree?path=/devices/backup');

  await button(page, 'Revoke URL').click();
  await submit(page, 'Revoke');
  await expect(button(page, 'Create job URL')).toBeVisible();
  expect(await report()).toBe(404);
});
