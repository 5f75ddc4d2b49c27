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
