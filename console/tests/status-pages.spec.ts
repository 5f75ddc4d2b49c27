// A public status page: published in the console, and read by somebody without an account.
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { inspect } from './accessible';
import { button, expect, fill, go, submit } from './fixtures';
import { test } from './solo';

const MARKUP = '<img src=x onerror=alert(1)> & <b>bold</b>';

test('an administrator publishes a page for two websites, posts on it and withdraws it', async ({ own, browser }) => {
  const web = createServer((request, response) => response.writeHead(request.url === '/shop' ? 200 : 503).end());
  await once(web.listen(0, '127.0.0.1'), 'listening');
  web.unref();
  const origin = `http://127.0.0.1:${(web.address() as AddressInfo).port}`;
  for (const name of ['shop', 'blog', 'intranet'])
    await own.at('hq', 'create', `/devices/${name}`, 'http', `url=${origin}/${name}`);

  const admin = await own.signIn(browser, 'hq');
  await go(admin, 'status-pages');
  await button(admin, 'New status page').click();
  await fill(admin, { Title: 'Acme status' });
  await admin.getByRole('checkbox', { name: 'shop' }).check();
  await admin.getByRole('checkbox', { name: 'blog' }).check();
  await fill(admin, { 'Public name of shop': 'Online shop', 'Public name of blog': 'News' });
  await admin.keyboard.press('Enter'); // it must not publish
  const logo = await admin.screenshot({ clip: { x: 0, y: 0, width: 120, height: 48 } });
  await admin.getByLabel('Logo').setInputFiles({ name: 'logo.png', mimeType: 'image/png', buffer: logo });
  await inspect(admin, 'new');
  await submit(admin, 'Publish');
  const url = await admin.getByTestId('address').innerText();

  await button(admin, 'Post a notice').click();
  await fill(admin, { Title: 'The news cannot be read', Text: MARKUP });
  await admin.getByRole('radio', { name: 'Incident' }).check();
  await admin.getByRole('checkbox', { name: 'News' }).check();
  await submit(admin, 'Post');
  await button(admin, 'Plan maintenance').click();
  await fill(admin, { From: '2099-03-01T02:00', Until: '2099-03-01T04:00' });
  await inspect(admin, 'maintenance');
  await submit(admin, 'Post');
  await expect(admin.getByRole('list', { name: 'Notices' }).getByRole('listitem')).toHaveCount(2);
  await inspect(admin, 'list');

  const visitor = await browser.newContext({ ignoreHTTPSErrors: true });
  const page = await visitor.newPage();
  const complaints: string[] = [];
  page.on('console', (message) => complaints.push(message.text()));
  await page.goto(url);
  await expect(page.getByRole('heading', { name: 'Some services are down' })).toBeVisible();
  await expect(page.getByRole('listitem')).toHaveText([/Online shop.*Operational/s, /News.*Down/s]);
  await expect(page.getByText(MARKUP)).toBeVisible();
  await expect(page.getByText('1 Mar 2099, 02:00 – 04:00')).toBeVisible();
  await expect(page.locator('header img')).toHaveJSProperty('naturalWidth', 120);
  expect(await page.content()).not.toMatch(/intranet|blog|127\.0\.0\.1|devices|503/);
  expect([complaints, await visitor.cookies()]).toEqual([[], []]);
  await inspect(page, 'public');

  await button(admin, 'End now').click();
  await expect(admin.getByText(/Incident · Ended/)).toBeVisible();
  await button(admin, 'Actions for Planned maintenance').click();
  await button(admin, 'Edit…').click();
  await fill(admin, { Title: 'Database upgrade' });
  await submit(admin, 'Save');
  await button(admin, 'Actions for Acme status').click();
  await button(admin, 'Edit…').click();
  await button(admin, 'Remove blog').click();
  await admin.getByLabel('Remove the present logo').check();
  await submit(admin, 'Save');
  await expect(admin.getByRole('dialog')).toBeHidden();
  await page.reload();
  await expect(page.getByRole('heading', { name: 'All services are operational' })).toBeVisible();
  await expect(page.getByRole('heading', { name: 'Database upgrade' })).toBeVisible();
  await expect(page.locator('header img')).toHaveCount(0);

  await button(admin, 'Actions for Acme status').click();
  await button(admin, 'Unpublish…').click();
  await submit(admin, 'Unpublish');
  await expect(admin.getByText('Not published')).toBeVisible();
  expect((await page.reload())?.status()).toBe(404);
  await Promise.all([visitor.close(), admin.context().close()]);
});

test('a tenant publishes its one status page once the provider allows it', async ({ own, browser }) => {
  const { password } = JSON.parse(await own.at('hq', 'tenants', 'add', 'acme', '--json'));
  writeFileSync(join(own.dir, 'secrets', 'hq.acme.admin'), password);
  await own.at('hq', 'create', '/tenants/acme/devices/well', 'simulator');

  const page = await own.signIn(browser, 'hq', 'acme.admin');
  await go(page, 'status-pages');
  await button(page, 'New status page').click();
  await fill(page, { Title: 'Acme Water' });
  await page.getByRole('checkbox', { name: 'well' }).check();
  await submit(page, 'Save as draft');
  await expect(page.getByText('Not allowed by the provider')).toBeVisible();
  await expect(button(page, 'New status page')).toBeHidden();

  await own.at('hq', 'set', '/tenants/acme:allow_status_page', 'true');
  await button(page, 'Publish…').click();
  await submit(page, 'Publish');
  await page.goto(await page.getByTestId('address').innerText());
  await expect(page.getByRole('heading', { name: 'All services are operational' })).toBeVisible();
  await page.context().close();
});
