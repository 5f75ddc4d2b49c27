// The forms that are generated from what the node declares.
import type { Locator } from '@playwright/test';
import type { Control, Kind } from '../src/api/types';
import { caption } from '../src/format/words';
import { inspect } from './accessible';
import { button, expect, fill, go, submit } from './fixtures';
import { test } from './solo';

const needsPicker = ({ choices, kinds, syntax = 'code' }: Control) =>
  Boolean(choices ?? kinds) || !['code', 'lines'].includes(syntax);

/** The settings whose field offers something to choose from. */
const withPickers = (form: Locator) =>
  form
    .locator('.field:has(select, input[list], input[type=time], [aria-haspopup]) label[title]')
    .evaluateAll((labels) => labels.map((label) => label.getAttribute('title')));

test('no form has a bare text field for a choice or a reference', async ({ own, browser }) => {
  test.setTimeout(600_000);
  const lines = (await own.at('hq', 'kinds', '--json')).trim().split('\n');
  const kinds = lines.map((line): Kind => JSON.parse(line)).filter((kind) => kind.creatable);
  expect(kinds.length).toBeGreaterThan(60);

  const page = await own.signIn(browser, 'hq');
  await page.keyboard.press('Control+k');
  await page.getByRole('combobox', { name: 'Search or run a command' }).fill('any kind');
  await page.keyboard.press('Enter');
  const form = page.getByRole('dialog');
  for (const { name, form: controls = [] } of kinds) {
    await form.locator(`button[value="${name}"]`).click();
    await expect(form).toContainText(`${name}:`);
    const wanted = controls.filter(needsPicker).map(({ setting }) => setting);
    expect.soft(await withPickers(form), name).toEqual(expect.arrayContaining(wanted));
    expect.soft(await form.locator('label[title]:visible').count(), name).toBeLessThanOrEqual(7);
    for (const { setting } of controls.filter((control) => control.internal))
      await expect(form.getByLabel(caption(setting), { exact: true })).toHaveCount(0);
    await button(page, 'Change kind').click();
  }
  await page.context().close();
});

test('a picker creates what is missing', async ({ own, browser }) => {
  const page = await own.signIn(browser, 'hq');
  await go(page, 'routes');
  await button(page, 'Add route').click();
  await fill(page, { Channel: 'New channel…' });
  await button(page, /^Webhook /).click();
  await fill(page, { URL: `${own.url('hq')}unused` });
  await submit(page, 'Add channel');
  await expect(button(page, 'Remove webhook (channel)')).toBeVisible();
  await fill(page, { Escalate: '/users/admin', 'Delay of step 1': '5m' });
  await inspect(page, 'route');
  await submit(page, 'Add route');
  await expect(page.getByRole('dialog')).toHaveCount(0);
  const routes = await own.at('hq', 'export', '/routes');
  expect(routes.match(/channel: .*|escalate: .*/g)).toEqual([
    'channel: /channels/webhook',
    'escalate: 5m /users/admin',
  ]);
  await page.context().close();
});
