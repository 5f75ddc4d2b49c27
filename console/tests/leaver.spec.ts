// An administrator disables the author of a route, and takes the route over.
import { expect } from '@playwright/test';
import { button, go, submit } from './fixtures';
import { test } from './solo';

test("take over a leaver's route", async ({ own, browser }, { outputDir }) => {
  await own.at('hq', 'create', '/channels/ops', 'webhook', 'url=http://127.0.0.1:9/unused', 'enabled=false');
  await own.at('hq', '--user', 'alice', 'create', '/routes/ops', 'route', 'channel=/channels/ops');

  const page = await own.signIn(browser, 'hq');
  await go(page, 'tree?path=/users/alice');
  await page.getByLabel('Enabled').click();
  await button(page, 'Save').click();
  await expect(page.getByRole('dialog')).toContainText('The route /routes/ops goes on with the last rights of alice');
  await page.getByLabel('Take them over').check();
  await page.screenshot({ path: `${outputDir}/leaver.png` });
  await submit(page, 'Save');
  await expect(page.getByText('Settings saved')).toBeVisible();
  await expect(page.getByRole('dialog')).toHaveCount(0);
  await go(page, 'leavers');
  await expect(page.getByText('Nothing to review')).toBeVisible();
  await page.context().close();

  expect(await own.at('hq', 'get', '/routes/ops:author')).toContain('admin');
  expect(await own.at('hq', 'get', '/users/alice:enabled')).toContain('false');
});

test('stop what a dismissed user has saved, and hand it over', async ({ own, browser }, { outputDir }) => {
  await own.at('hq', 'create', '/channels/night', 'webhook', 'url=http://127.0.0.1:9/unused', 'enabled=false');
  await own.at('hq', 'set', '/users/alice:enabled', 'true');
  await own.at('hq', '--user', 'alice', 'create', '/routes/night', 'route', 'channel=/channels/night');

  const page = await own.signIn(browser, 'hq');
  const dialog = page.getByRole('dialog');
  await go(page, 'leavers');
  await button(page, 'Stop everything…').click();
  await expect(dialog.getByRole('button', { name: 'Stop everything' })).toBeDisabled();
  await dialog.getByLabel('User').selectOption('alice');
  await expect(dialog).toContainText('/routes/night');
  await page.screenshot({ path: `${outputDir}/stop.png` });
  await submit(page, 'Stop everything');
  await expect(page.getByText('1 definition stopped')).toBeVisible();

  await button(page, 'Hand over…').click();
  await expect(dialog).toContainText('/routes/night');
  await page.screenshot({ path: `${outputDir}/hand-over.png` });
  await submit(page, 'Hand over');
  await expect(page.getByText('Nothing to review')).toBeVisible();
  await page.context().close();

  expect(await own.at('hq', 'get', '/routes/night:author')).toContain('admin');
});
