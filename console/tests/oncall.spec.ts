import { inspect } from './accessible';
import { button, expect, fill, go, submit } from './fixtures';
import { test } from './solo';

test('set up a rota, stand in from a phone, subscribe, and route to it', async ({ own, alice: page }) => {
  // No route that is enabled names it, so nothing is sent.
  await own.at('hq', 'create', '/channels/push', 'webhook', 'preset=ntfy', `url=${own.url('hq')}`, 'personal=true');
  await own.at('hq', 'oncall', 'contact', 'ntfy=of-admin');
  await own.at(
    'hq',
    'create',
    '/rotas/office',
    'rota',
    'users=admin',
    'hours=mon-fri 08:00-18:00',
    '--label',
    'Office',
  );
  const card = page.getByRole('navigation', { name: 'Rotas' }).getByRole('link', { name: /Control room/ });

  await go(page, 'oncall');
  await button(page, 'Add rota').click();
  await fill(page, {
    Label: 'Control room',
    'Users, in turn': 'alice',
    'Add a user': 'admin',
    'Each turn lasts': '3d',
  });
  await expect(page.getByRole('dialog')).toContainText('Nothing reaches alice');
  await page.getByLabel(/warnings and worse/).uncheck();
  await submit(page, 'Save');
  await expect(card).toContainText('alice has no address');

  await button(page, 'Your addresses').click();
  await fill(page, { 'ntfy topic': 'one,two', 'Quiet hours': '22:00-07:00' });
  await submit(page, 'Save');
  await expect(page.getByRole('dialog')).toContainText(/expected one ntfy topic/i);
  await inspect(page, 'addresses');
  await fill(page, { 'ntfy topic': 'of-alice' });
  await submit(page, 'Save');
  await expect(card.locator('strong')).toHaveText('alice');

  await button(page, 'Edit').click();
  await fill(page, { 'Only during': 'mon-fri' });
  await button(page, 'Add layer').click();
  const layer = page.getByRole('group', { name: 'Layer 1' });
  await layer.getByLabel('Users, in turn').fill('alice');
  await layer.getByLabel('Only during').fill('sat,sun 08:00-20:00');
  await layer.getByLabel('Layer name').fill('weekend');
  await inspect(page, 'edit');
  await submit(page, 'Save');
  await expect(page.getByTitle(/^alice, .*\(weekend\)/).first()).toBeVisible();
  await expect(page.getByTitle(/^Nobody, /).first()).toBeVisible();

  await page.setViewportSize({ width: 390, height: 844 });
  await button(page, 'Add override').click();
  await fill(page, { User: 'admin' });
  await submit(page, 'Add override');
  await expect(card.locator('strong')).toHaveText('admin');
  await expect(button(page, 'Remove the override of admin')).toBeVisible();
  await inspect(page, 'calendar');

  await button(page, 'Subscribe').click();
  await submit(page, 'Create link');
  const link = await page.getByTestId('link').innerText();
  const feed = () => page.evaluate(async (url) => (await fetch(url, { credentials: 'omit' })).text(), link);
  expect(await feed()).toContain('SUMMARY:admin on call: Control room (override)');
  await submit(page, 'Revoke');
  await expect.poll(feed).toContain('not valid');

  await button(page, 'Remove the override of admin').click();
  await submit(page, 'Remove override');
  await expect(card.locator('strong')).not.toHaveText('admin');

  await own.at('hq', 'create', '/routes/ops', 'route', 'channel=/users/alice', 'enabled=false');
  await go(page, 'oncall?context=/routes/ops&tab=settings');
  await page.getByLabel('Escalate', { exact: true }).selectOption('/rotas/control-room');
  await button(page, 'Save').click();
  await expect.poll(() => own.at('hq', 'get', '/routes/ops:escalate')).toContain('15m /rotas/control-room');

  await page.getByLabel('User of step 1').selectOption('next user');
  await page.screenshot({ path: `${test.info().outputDir}/next-user.png` });
  await button(page, 'Save').click();
  await expect.poll(() => own.at('hq', 'get', '/routes/ops:escalate')).toContain('15m /rotas/control-room:next');
});
