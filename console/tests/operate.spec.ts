// An operator's night: alerts, outages and sessions.
import { readFileSync } from 'node:fs';
import { atOwner, BERLIN, button, expect, go, overheat, submit, test } from './fixtures';

test('the alert workflow works by keyboard alone', { tag: '@gate' }, async ({ net, visit }) => {
  const page = await visit('alerts', 'alice');
  await overheat(net, page, 'kiln', 'Kiln');
  await go(page, 'situation');
  await expect(page.getByText('Nodes reachable')).toBeVisible();
  const press = async (...keys: string[]) => {
    for (const key of keys) await page.keyboard.press(key);
  };
  await press('g', 'a');
  await expect(page.getByRole('heading', { name: 'Alerts' })).toBeVisible();
  await press('/');
  await page.keyboard.type('kiln');
  await press('Escape', 'j', 'a');
  await expect.poll(() => atOwner(net, 'Kiln is too hot')).toMatchObject({ acknowledged_by: 'alice@hq' });

  await press('c');
  await page.keyboard.type('On my way\n');
  await expect(page.getByRole('grid', { name: 'Alerts' })).toBeFocused();
  await press('Enter');
  await expect(page.getByRole('complementary', { name: 'Alert' })).toContainText('On my way');
  await press('Escape', 'x', 's', 'Tab', 'Enter');
  await expect.poll(() => atOwner(net, 'Kiln is too hot')).toMatchObject({ suppressed: 'shelved' });
});

test('a link is cut while watching, and an acknowledgement waits for the owner', async ({ net, visit }) => {
  const [values, alerts] = [await visit(`tree?path=${BERLIN}/devices/pump`), await visit('alerts', 'alice')];
  const alert = await overheat(net, alerts, 'oven', 'Oven');
  const flow = values.getByRole('row', { name: /^Flow/ });
  await expect(flow).toContainText('m³/h');

  await net.at('north', 'set', '/links/berlin:enabled', 'false');
  try {
    await expect(flow).toContainText('Stale');
    await expect(values.getByText('cannot be reached')).toBeVisible();
    await expect(alert).toContainText('Unknown');
    await alert.getByRole('button', { name: 'Acknowledge' }).click();
    await expect(alert).toContainText('Acknowledge pending');
    expect(await atOwner(net, 'Oven is too hot')).toMatchObject({ acknowledged: false });
  } finally {
    await net.at('north', 'set', '/links/berlin:enabled', 'true');
  }
  await expect
    .poll(() => atOwner(net, 'Oven is too hot'), { timeout: 90_000 })
    .toMatchObject({ acknowledged_by: 'alice@hq' });
  await expect(alert).not.toContainText('pending');
  await expect(flow).not.toContainText('Stale');
});

test('a node that stops answering is unmistakable, and the page heals', { tag: '@gate' }, async ({ net, visit }) => {
  const page = await visit('tree?path=/system');
  await expect(page.getByRole('rowheader', { name: 'Uptime' })).toBeVisible();
  const banner = page.getByText('Connection to hq lost');
  // A stopped process keeps its connections open, so only the missing heartbeat gives it away.
  process.kill(net.node('hq').pid, 'SIGSTOP');
  try {
    await expect(banner).toBeVisible();
    await expect(page).toHaveTitle(/^Disconnected/);
  } finally {
    process.kill(net.node('hq').pid, 'SIGCONT');
  }
  await expect(banner).toHaveCount(0);
  await go(page, 'alerts');
  await overheat(net, page, 'cooker', 'Cooker');
});

test('a session that is ended elsewhere returns to where it was', async ({ net, visit }) => {
  const page = await visit('events?q=severity:warning', 'alice');
  await net.at('hq', 'call', '/system:end_sessions', 'user=alice');
  await expect(page.getByText('Your session has ended')).toBeVisible();
  await expect(page.getByRole('navigation')).toHaveCount(0);
  await page.getByLabel('User name').fill('alice');
  await page.getByLabel('Password').fill(net.password('hq', 'alice'));
  await button(page, 'Sign in').click();
  await expect(page.getByRole('combobox', { name: 'Search events' })).toHaveValue('severity:warning');
});

test('a tenant sees one site, and is offered nothing to change', async ({ visit }) => {
  const page = await visit('situation', 'tenant');
  await expect(page.getByRole('link', { name: /Nodes reachable 1 of 1/ })).toBeVisible();
  await expect(
    page.getByRole('navigation', { name: 'Views', exact: true }).getByRole('link', { name: 'Settings' }),
  ).toHaveCount(0);
  for (const view of ['situation', 'alerts', 'network', 'tree', 'events']) {
    await go(page, view);
    await expect(page.getByLabel('Loading')).toHaveCount(0);
    await expect(page.getByRole('main')).not.toContainText(/berlin|north/i);
  }
  await page.keyboard.press('Control+k');
  await page.keyboard.type('meter');
  await page.getByRole('option', { name: /Harbour meter/ }).click();
  await page.getByRole('main').getByRole('link', { name: 'Settings' }).click();
  await expect(page.getByLabel('Poll interval')).toBeDisabled();
  await go(page, `tree?path=${BERLIN}/devices/pump`);
  await expect(page.getByText('Not found')).toBeVisible();
});

test('a sign-in link works once, over plain HTTP on loopback', async ({ net, browser, request }) => {
  const url = /http:\/\/127\.0\.0\.1:\d+/.exec(await net.topology('status', '--json'))?.[0];
  const session = await request.post(`${url}/api/v1/session`, {
    data: { name: 'alice', password: net.password('hq', 'alice') },
  });
  const issued = await request.post(`${url}/console/tickets`, {
    headers: { Authorization: `Bearer ${(await session.json()).token}` },
  });
  const link = `${url}/#ticket=${(await issued.json()).ticket}`;
  const [first, second] = [await browser.newPage(), await browser.newPage()];
  await first.goto(link);
  await expect(button(first, 'Account of alice')).toBeVisible();
  expect(first.url()).not.toContain('ticket');
  await second.goto(link);
  await expect(second.getByRole('alert')).toContainText('already used');
  await Promise.all([first.close(), second.close()]);
});

test('events are searched, followed and exported', async ({ net, visit }) => {
  const page = await visit('events');
  await page.getByRole('combobox', { name: 'Search events' }).fill('severity:critical smelter');
  await page.keyboard.press('Enter');
  await expect(page.getByText('No events match')).toBeVisible();
  await overheat(net, page, 'smelter', '=Smelter');

  await button(page, 'Export').click();
  const download = page.waitForEvent('download');
  await submit(page, 'Export');
  // A spreadsheet must not take the message for a formula.
  expect(readFileSync(await (await download).path(), 'utf8')).toContain(`"'=Smelter is too hot"`);
});
