// Being paged: from the mail on a phone to the acknowledgement.
import { type Page } from '@playwright/test';
import axe from 'axe-core';
import { spawn } from 'node:child_process';
import { resolve } from 'node:path';
import { createInterface } from 'node:readline';
import { atOwner, button, closeAdded, expect, fill, go, submit, test } from './fixtures';

interface Mail {
  headers: Record<string, string>;
  html: string;
}

const PHONE = { viewport: { width: 375, height: 667 }, deviceScaleFactor: 2, isMobile: true, hasTouch: true };
const SMTPD = resolve(import.meta.dirname, '../../server/internal/alerting/notify/testdata/smtpd.py');

/** Checks that a page fits a phone and is accessible, and keeps its picture. */
async function look(page: Page, name: string): Promise<void> {
  await page.screenshot({ path: test.info().outputPath(`${name}.png`), fullPage: true });
  expect(await page.evaluate(() => document.documentElement.scrollWidth), name).toBe(PHONE.viewport.width);
  await page.evaluate(axe.source);
  const { violations } = await page.evaluate(() => (globalThis as unknown as { axe: typeof axe }).axe.run());
  const serious = violations.filter((v) => v.impact === 'serious' || v.impact === 'critical');
  expect(serious.map((v) => `${name}, ${v.id}: ${v.nodes[0]?.html}`)).toEqual([]);
}

test('read the mail on a phone, and acknowledge from its link', async ({ net, browser }) => {
  const server = spawn('/usr/bin/python3', [SMTPD, 'none', '', '']);
  const lines = createInterface({ input: server.stdout })[Symbol.asyncIterator]();
  const next = async () => JSON.parse((await lines.next()).value ?? '');
  const context = await browser.newContext({ ...PHONE, ignoreHTTPSErrors: true, locale: 'en-GB' });
  const isAcknowledged = async () => (await atOwner(net, 'Firing temperature is too high'))?.acknowledged;
  try {
    const mailbox = [`server=127.0.0.1:${await next()}`, 'tls=none', 'from=hq@example.com', 'to=oncall@example.com'];
    await net.at('hq', 'create', '/channels/phone', 'email', ...mailbox, 'timezone=Asia/Tokyo');
    await net.at('hq', 'create', '/routes/phone', 'route', 'channel=/channels/phone', 'definitions=/**/firing');
    await net.at('berlin', 'create', '/devices/kiln-2', 'simulator', '--label', 'Kiln 2');
    await net.at(
      'berlin',
      ...['create', '/alerts/firing', 'alert', 'watch=/devices/kiln-2:setpoint', 'when=value > 60'],
      ...['severity=critical', 'message=Firing temperature is too high'],
      'description=The glaze runs above this temperature. Check the burner <valve> first.',
      'runbook=https://wiki.example.com/runbooks/kilns/firing-temperature-too-high',
    );
    await expect(() => net.at('berlin', 'set', '/devices/kiln-2:setpoint', '71')).toPass();

    const raised: Mail = await next();
    expect(raised.headers.Subject).toMatch(/^\s*\[CRITICAL\] berlin \/ Kiln 2: Firing temperature is too high$/i);
    const page = await context.newPage();
    await page.setContent(raised.html);
    for (const fact of [/71.* now/, 'value > 60', / JST/, 'burner <valve> first', 'wiki.example.com'])
      await expect(page.getByRole('table')).toContainText(fact);
    await look(page, 'mail');

    const changes: string[] = [];
    page.on('request', (request) => request.url().endsWith('/actions') && changes.push(request.method()));
    const link = page.getByRole('link', { name: 'Open to acknowledge' });
    await expect(link).toBeInViewport({ ratio: 1 });
    const address = (await link.getAttribute('href')) ?? '';
    expect(address.replace(net.url('hq'), '')).toMatch(/^#\/alert\?id=\w+$/);
    await link.tap();
    await page.getByLabel('User name').fill('alice');
    await page.getByLabel('Password').fill(net.password('hq', 'alice'));
    await button(page, 'Sign in').tap();

    const main = page.getByRole('main');
    await expect(button(page, 'Acknowledge')).toBeInViewport({ ratio: 1 });
    await page.reload(); // now with a session, as a scanner in the user's browser would
    await expect(main).toContainText(/Kiln 2 at berlin.*71.*value > 60.*burner <valve>/is);
    await expect(main.getByRole('button')).toHaveText(['Open incident…', 'Acknowledge']);
    await expect(main.getByRole('region', { name: 'Notifications' })).toContainText(/Raised to phone: delivered/i);
    await look(page, 'alert');
    expect([changes, await isAcknowledged()]).toEqual([[], false]);

    await button(page, 'Acknowledge').tap();
    await expect(main).toContainText('Acknowledged by alice');
    await expect.poll(isAcknowledged).toBe(true);
    await look(page, 'acknowledged');
    const acknowledged: Mail = await next();
    expect(acknowledged.headers['In-Reply-To']).toBe(raised.headers['Message-ID']);
    expect(acknowledged.html).toContain('by alice@hq');

    await net.at('berlin', 'set', '/devices/kiln-2:setpoint', '20');
    const reader = await context.newPage();
    await reader.setContent(((await next()) as Mail).html);
    await expect(reader.getByRole('main')).toContainText(/resolved.*20.* now.*Lasted\s*\d+ (s|min)/is);
    await look(reader, 'recovery');

    await net.at('berlin', 'set', '/devices/kiln-2:setpoint', '72');
    await expect(main).toContainText('raised again');
    await expect(main.getByRole('button')).toHaveCount(0);
    await page.getByRole('link', { name: 'Open the current one' }).tap();
    await expect(button(page, 'Acknowledge')).toBeVisible();
  } finally {
    await context.close();
    server.kill();
    for (const path of ['/routes/phone', '/channels/phone']) await net.at('hq', 'remove', path).catch(() => {});
    for (const path of ['/alerts/firing', '/devices/kiln-2'])
      await net.at('berlin', 'remove', '--below', path).catch(() => {});
  }
});

test('see who was notified of an alert, and why the others were not', async ({ net, visit }) => {
  const routes = {
    kilns: ['escalate=15m /channels/sms'],
    'kilns-critical': ['severity=critical'],
    'kilns-later': [`schedule=${['sun', 'mon', 'tue', 'wed', 'thu', 'fri', 'sat'][(new Date().getDay() + 3) % 7]}`],
  };
  try {
    await net.at('hq', 'create', '/channels/sms', 'webhook', `url=${net.url('hq')}`, 'enabled=false');
    for (const [name, settings] of Object.entries(routes))
      await net.at(
        'hq',
        'create',
        `/routes/${name}`,
        'route',
        'channel=/channels/sms',
        'definitions=/**/glaze',
        ...settings,
      );
    await net.at('berlin', 'create', '/devices/kiln-3', 'simulator');
    await net.at(
      'berlin',
      ...[
        'create',
        '/alerts/glaze',
        'alert',
        'watch=/devices/kiln-3:setpoint',
        'when=value > 60',
        'message=Glaze runs',
      ],
    );
    await expect(() => net.at('berlin', 'set', '/devices/kiln-3:setpoint', '71')).toPass();
    await expect.poll(() => atOwner(net, 'Glaze runs')).toBeTruthy();

    const page = await visit(`alerts?alert=${(await atOwner(net, 'Glaze runs'))?.id}`);
    const section = page.getByRole('region', { name: 'Notifications' });
    await expect(section).toContainText(/Raised to sms: failed.*the channel is disabled/is);
    await expect(section).toContainText(/Escalated to sms: failed/is); // at once, since the first step reaches nobody
    await expect(section).toContainText(/Next: reminder to sms.*in [34] h/is);
    await expect(section).toContainText('The route is off duty');
    await section.getByText(/not take it/).click();
    await expect(section.getByText('It takes only critical and above')).toBeVisible();
    await section.scrollIntoViewIfNeeded();
    await page.screenshot({ path: test.info().outputPath('notified.png') });
  } finally {
    for (const path of [...Object.keys(routes).map((name) => `/routes/${name}`), '/channels/sms'])
      await net.at('hq', 'remove', path).catch(() => {});
    for (const path of ['/alerts/glaze', '/devices/kiln-3'])
      await net.at('berlin', 'remove', '--below', path).catch(() => {});
  }
});

test('add a heartbeat, and be warned before removing its channel', async ({ net, visit }) => {
  await net.at('hq', 'create', '/channels/pager', 'webhook', `url=${net.url('hq')}`, 'enabled=false');
  const page = await visit('channels');
  try {
    await button(page, 'Add channel').click();
    await button(page, /^Heartbeat /).click();
    await fill(page, { Label: 'Watchdog', URL: net.url('hq'), Channel: '/channels/pager' });
    await submit(page, 'Add channel');
    await closeAdded(page);
    await expect(page.getByRole('row', { name: /Watchdog/ })).toContainText('/channels/pager cannot deliver');
    await go(page, 'channels?context=/channels/pager');
    await page
      .getByLabel('Context')
      .getByRole('button', { name: /actions/i })
      .click();
    await button(page, 'Remove…').click();
    await expect(page.getByRole('dialog')).toContainText('It is used by /channels/watchdog');
  } finally {
    for (const path of ['/channels/watchdog', '/channels/pager']) await net.at('hq', 'remove', path).catch(() => {});
  }
});
