// A wall display that needs nobody, and forms that outlive their session.
import type { Browser, Page } from '@playwright/test';
import axe from 'axe-core';
import { button, expect, fill, go, submit } from './fixtures';
import { Network } from './network';
import { raise, test } from './solo';

async function inspect(page: Page, name: string) {
  await page.screenshot({ path: test.info().outputPath(`${name}.png`) });
  await page.evaluate(axe.source);
  const { violations } = await page.evaluate(() => (globalThis as unknown as { axe: typeof axe }).axe.run());
  expect.soft(violations.map((v) => `${name}: ${v.id}: ${v.nodes[0]?.html}`)).toEqual([]);
}

async function openDisplay(browser: Browser, link: string) {
  const page = await (await browser.newContext({ ignoreHTTPSErrors: true, reducedMotion: 'reduce' })).newPage();
  const seen = { loads: 0, urls: [] as string[] };
  page.on('load', () => seen.loads++);
  page.on('request', (request) => seen.urls.push(request.url()));
  await page.goto(link);
  return { page, seen };
}

async function signIn(page: Page, net: Network, user: string) {
  await page.getByLabel('User name').fill(user);
  await page.getByLabel('Password').fill(net.password('hq', user));
  await button(page, 'Sign in').click();
}

const lost = (page: Page) => page.getByText('Connection to hq lost');

test.afterEach(({ browser }) => Promise.all(browser.contexts().map((context) => context.close())));

test('a display rotates, outlasts a restart and an upgrade, and ends when revoked', async ({ own, browser }) => {
  test.setTimeout(400_000);
  await raise(own, 'kiln', 95);
  await own.at('hq', 'create', '/dashboards/plant', 'dashboard', '--label', 'Plant overview');
  const image = btoa('<svg xmlns="http://www.w3.org/2000/svg" width="40" height="30"/>');
  await own.at('hq', 'create', '/dashboards/hall', 'site-plan', `image=${image}`);
  await own.at('hq', 'set', '/dashboards/plant:widgets', '[{"type": "plan", "path": "/dashboards/hall"}]');
  const admin = await own.signIn(browser, 'hq');
  await go(admin, 'displays');
  await button(admin, 'Add display').click();
  await fill(admin, { Label: 'Lobby', Paths: '/devices', 'Duration 1': '2s' });
  await button(admin, 'Add entry').click();
  await admin.getByLabel('Entry 2', { exact: true }).selectOption('/dashboards/plant');
  await fill(admin, { 'Duration 2': '2s' });
  await inspect(admin, 'add');
  await admin.getByRole('dialog').getByRole('button', { name: 'Add display' }).click();
  const link = await admin.getByTestId('link').innerText();
  await button(admin, 'Done').click();
  expect(await own.at('hq', 'get', '/displays/lobby:paths')).toContain('/devices, /dashboards/plant, /dashboards/hall');

  const { page, seen } = await openDisplay(browser, link);
  await expect(page.getByText('Plant overview').first()).toBeVisible();
  await expect(page).toHaveURL(/#\/situation\?wall=1$/);
  await expect(admin.getByRole('row', { name: /Lobby/ })).toContainText('Connected');
  await inspect(admin, 'list');

  const choose = async (item: string) => {
    await button(admin, 'Actions for Lobby').click();
    await button(admin, item).click();
  };
  await choose('Edit…');
  await button(admin, 'Remove entry 2').click();
  await admin.getByLabel('Entry 1', { exact: true }).selectOption('alerts');
  await submit(admin, 'Save');
  await expect(page).toHaveURL(/#\/alerts\?wall=1$/);
  const alert = page.getByText('kiln is hot').first();
  await expect(alert).toBeVisible();
  await inspect(page, 'wall');

  // The node returns with another console: its page names a file that this tab has not loaded.
  await own.topology('stop', 'hq');
  await expect(lost(page)).toBeVisible();
  await page.screenshot({ path: test.info().outputPath('lost.png') });
  await page.route('**/console/assets/next.js', (route) => route.fulfill({ body: '' }));
  await page.route(own.url('hq'), async (route) => {
    if (route.request().isNavigationRequest()) return route.continue();
    await route.fulfill({ body: seen.loads === 1 ? '<script src="./console/assets/next.js"></script>' : '' });
  });
  expect(seen.loads).toBe(1);
  await own.topology('start', 'hq');
  await expect.poll(() => seen.loads).toBe(2);
  await expect(alert).toBeVisible();
  await expect(lost(page)).toHaveCount(0);
  await page.unrouteAll({ behavior: 'wait' });

  // The code of a view is gone.
  let gone = true;
  page.on('request', (request) => (gone &&= !request.isNavigationRequest()));
  await page.route('**/assets/Dashboards-*.js', (route) => (gone ? route.fulfill({ status: 404 }) : route.continue()));
  await own.at('hq', 'set', '/displays/lobby:playlist', '/dashboards/plant');
  await expect.poll(() => seen.loads).toBe(3);
  await expect(page.getByText('Plant overview').first()).toBeVisible();

  // With its timers stopped, the page cannot owe its reaction to a poll or a retry.
  await page.waitForFunction(() => {
    if (document.querySelector('.lost')) return false;
    const last = window.setTimeout(() => {});
    window.setTimeout = (() => 0) as never;
    for (let id = last; id > 0; id--) clearTimeout(id);
    return true;
  });
  await choose('Revoke…');
  await submit(admin, 'Revoke');
  await expect(page.getByRole('heading', { name: 'This display is switched off' })).toBeVisible();
  expect(await page.content()).not.toMatch(/Plant overview|kiln/);
  await page.reload();
  await expect(page.getByRole('heading', { name: 'This display is switched off' })).toBeVisible();
  await inspect(page, 'off');

  await page.goto((await own.at('hq', 'displays', 'link', 'lobby')).trim());
  await expect(page.getByText('Plant overview').first()).toBeVisible();
  await page.getByRole('link', { name: 'Leave wall mode' }).click();
  await button(page, 'Stop').click();
  await expect(page.getByLabel('User name')).toBeVisible();
  expect(seen.urls.filter((url) => url.split('#')[0]?.includes('bds_'))).toEqual([]);
});

test('the form proposes what the dashboards need, and a display reads no address', async ({ own, browser }) => {
  for (const name of ['pump', 'fan', 'safe']) await own.at('hq', 'create', `/devices/${name}`, 'simulator');
  await own.at('hq', 'create', '/channels/phones', 'webhook', 'url=http://127.0.0.1:1/topic-k7x2q');
  const widgets = [
    { type: 'value', title: 'Pump', variables: ['/devices/pump:state'] },
    { type: 'value', title: 'Fan', query: 'count(setpoint{path="/devices/fan"})' },
    { type: 'table', title: 'Phones', variables: ['/channels/phones:state', '/channels/phones:detail'] },
  ];
  await own.at('hq', 'create', '/dashboards/status', 'dashboard', `widgets=${JSON.stringify(widgets)}`);
  const admin = await own.signIn(browser, 'hq');
  await go(admin, 'displays');
  await button(admin, 'Add display').click();
  const paths = admin.getByLabel('Paths', { exact: true });
  await expect(paths).toHaveValue('');
  await admin.getByLabel('Entry 1', { exact: true }).selectOption('/dashboards/status');
  await expect(paths).toHaveValue('/devices/pump, /channels/phones, /devices/fan, /dashboards/status');

  await fill(admin, { Label: 'Customers', Paths: '/devices/pump' });
  await expect(admin.getByText('The dashboards also show /channels/phones, /devices/fan.')).toBeVisible();
  await inspect(admin, 'needs');
  await button(admin, 'Add to paths').click();
  await admin.getByRole('dialog').getByRole('button', { name: 'Add display' }).click();
  const link = await admin.getByTestId('link').innerText();

  const { page } = await openDisplay(browser, link);
  await expect(page.getByText('idle').first()).toBeVisible();
  await inspect(page, 'status');
  const headers = { Authorization: `Bearer ${link.split('display=')[1]}` };
  const status = async (address: string) =>
    (await page.request.get(`${own.url('hq')}api/v1/values${address}`, { headers })).status();
  expect(await status('/devices/fan:state')).toBe(200);
  expect(await status('/devices/safe:state')).toBe(404);
  expect(await status('/channels/phones:url')).toBe(404);
});

test('a display moves to another member, and a half-filled form waits for its own', async ({ browser }) => {
  const net = await Network.up('network: wall\nnodes:\n  hq: {members: 3}\n');
  try {
    let token = '';
    await expect(async () => {
      ({ token } = JSON.parse(await net.at('hq', 'displays', 'add', `d${Date.now()}`, '--path', '/', '--json')));
    }).toPass();
    const admin = await net.signIn(browser, 'hq');
    await go(admin, 'displays');
    await button(admin, 'Add display').click();
    await fill(admin, { Label: 'Half done' });
    const { page } = await openDisplay(browser, `${net.url('hq')}#display=${token}`);
    await expect(page.getByRole('link', { name: 'Leave wall mode' })).toBeVisible();

    // A page learns of the other members when it connects.
    const wall = page.url();
    await expect(async () => {
      await page.goto('about:blank'); // so that the answer cannot be one to the previous page
      const listed = page.waitForResponse((response) => response.request().method() === 'HEAD');
      await page.goto(wall);
      expect((await (await listed).headerValue('link'))?.match(/alternate/g)).toHaveLength(3);
    }).toPass();
    await expect(page.getByLabel('Loading')).toHaveCount(0);

    const first = new URL(page.url()).origin;
    process.kill(net.node('hq').pid, 'SIGKILL');
    await page.context().clearCookies(); // as if each member had a host name of its own
    await page.waitForURL((url) => url.origin !== first && url.hash === '#/situation?wall=1', { timeout: 90_000 });
    await expect(page.getByRole('link', { name: 'Leave wall mode' })).toBeVisible();
    await expect(lost(page)).toHaveCount(0);

    await net.topology('start', 'hq');
    await expect(lost(admin)).toHaveCount(0);
    await expect(admin.getByLabel('Label')).toHaveValue('Half done');
  } finally {
    await net.down();
  }
});

test('a half-filled form outlasts a restart and a new sign-in, but not another user', async ({ own, alice: page }) => {
  const end = async () => {
    await own.at('hq', 'call', '/system:end_sessions', 'user=alice');
    await expect(page.getByText('Your session has ended')).toBeVisible();
  };
  await go(page, 'tree?path=/alerts/hot&tab=settings');
  const message = page.getByLabel('Message', { exact: true });
  await message.fill('half a thought');
  await own.topology('stop', 'hq');
  await expect(lost(page)).toBeVisible();
  await own.topology('start', 'hq');
  await expect(lost(page)).toHaveCount(0);
  await expect(message).toHaveValue('half a thought');

  await end();
  await expect(message).toBeHidden();
  await signIn(page, own, 'alice');
  await expect(message).toHaveValue('half a thought');
  await button(page, 'Save').click();
  await expect(page.getByText('Settings saved')).toBeVisible();

  await go(page, 'dashboards');
  await button(page, 'New dashboard').first().click();
  const name = page.getByRole('dialog', { name: 'New dashboard' }).getByRole('textbox').first();
  await name.fill('Private plan');
  await end();
  await page.keyboard.press('Escape');
  await page.keyboard.press('Escape');
  await inspect(page, 'locked');
  await signIn(page, own, 'alice');
  await expect(name).toHaveValue('Private plan');
  await name.press('End'); // it takes input again
  await page.keyboard.type('s');
  await expect(name).toHaveValue('Private plans');

  await end();
  await signIn(page, own, 'admin');
  await expect(button(page, 'Account of admin')).toBeVisible();
  await expect(page.locator('dialog')).toHaveCount(0);
});

test('a display that is cut off for long hides its last picture', async ({ own, browser }) => {
  await raise(own, 'kiln', 95);
  await own.at('hq', 'create', '/displays/lobby', 'display', 'paths=/devices', 'playlist=alerts');
  const { page } = await openDisplay(browser, (await own.at('hq', 'displays', 'link', 'lobby')).trim());
  const alert = page.getByText('kiln is hot').first();
  await expect(alert).toBeVisible();

  await own.topology('stop', 'hq');
  await expect(lost(page)).toBeVisible();
  await expect(alert).toBeVisible();
  await page.clock.setSystemTime(Date.now() + 11 * 60_000);
  await expect(page.getByRole('heading', { name: 'Connecting…' })).toBeVisible();
  await expect(alert).toBeHidden();

  await own.topology('start', 'hq');
  await expect(alert).toBeVisible();
});
