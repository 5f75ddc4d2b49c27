// Changes and their undo, from two tiers above their owner.
import type { Page } from '@playwright/test';
import { inspect } from './accessible';
import { BERLIN, button, expect, fill, go, overheat, submit, test as shared } from './fixtures';

// A network of its own, since these stories list what was removed anywhere, and stop a site.
const test = shared.extend<object, { changes: boolean }>({ changes: [true, { scope: 'worker', auto: true }] });

const rows = (page: Page) => page.getByRole('list', { name: 'Changes' }).getByRole('listitem');

async function choose(page: Page, item: string, confirm: string) {
  await rows(page).first().getByRole('button', { name: 'More for this change' }).click();
  await button(page, item).click();
  await submit(page, confirm);
  await expect(page.getByRole('dialog')).toBeHidden();
}

test('see a change and undo it, unless it was changed again', async ({ net, visit }) => {
  const path = `${BERLIN}/devices/valve`;
  await net.at('hq', 'create', path, 'simulator', '--label', '<b>Valve</b>');
  await net.at('hq', 'set', `${path}:poll_interval`, '5s');
  await net.at('hq', 'set', `${path}:poll_interval`, '7s');
  const page = await visit(`tree?path=${path}`, 'alice');
  const dialog = page.getByRole('dialog');
  await page.getByRole('link', { name: 'Changes' }).click();
  await expect(rows(page)).toContainText([/by admin.*5s → 7s/s, /default \(.*\) → 5s/, /Created.*<b>Valve<\/b>/s]);

  await rows(page).nth(1).getByRole('button', { name: 'Undo…' }).click();
  await expect(dialog.getByRole('alert')).toContainText('since');
  await expect(button(page, 'Undo')).toBeDisabled();
  await inspect(page, 'refused');
  await submit(page, 'Cancel');

  await rows(page).first().getByRole('button', { name: 'Undo…' }).click();
  await expect(dialog).toContainText('7s → 5s');
  expect(await net.at('berlin', 'get', '/devices/valve:poll_interval')).toMatch(/^7s/);
  await submit(page, 'Undo');
  await expect(rows(page)).toContainText([/An undo.*by alice/s, 'Undone']);
  expect(await net.at('berlin', 'get', '/devices/valve:poll_interval')).toMatch(/^5s/);
  await inspect(page, 'list');
});

test('put a secret back, and delete a replaced one', async ({ net, visit }) => {
  const path = `${BERLIN}/devices/shop`;
  await net.at('hq', 'create', path, 'http', 'url=http://127.0.0.1:1/', 'username=u', 'password=first-word');
  await net.at('hq', 'set', `${path}:password`, 'second-word');
  const page = await visit(`tree?path=${path}&tab=changes`);
  await expect(rows(page).first()).toContainText('secret set → secret set');
  await rows(page).first().getByRole('button', { name: 'Undo…' }).click();
  await expect(page.getByRole('dialog')).toContainText('replaced only a secret');
  await expect(page.locator('body')).not.toContainText(/with-secrets|first-word|second-word/);
  await page.getByLabel('Put the replaced secrets back').check();
  await submit(page, 'Undo');
  await expect(rows(page).first()).toContainText('An undo');

  await choose(page, 'Delete the replaced secrets…', 'Delete');
  await rows(page).first().getByRole('button', { name: 'Undo…' }).click();
  await expect(page.getByRole('dialog')).toContainText(/Skipped.*is not kept/s);
});

test('undo a bulk edit and a removal at two sites, and restore one device', async ({ net, visit }) => {
  for (const site of ['berlin', 'hamburg']) await net.at(site, 'create', `/devices/fan-${site}`, 'simulator');
  const page = await visit('devices?q=fan-');
  const dialog = page.getByRole('dialog');
  const count = page.getByRole('status').filter({ hasText: /^\d+ devices?$/ });
  await expect(count).toHaveText('2 devices');
  await page.getByLabel('Select all').check();
  await button(page, 'Settings…').click();
  await fill(page, { Setting: 'poll_interval', 'Poll interval': '7m' });
  for (const name of ['Preview', 'Change 2 devices', 'Done']) await submit(page, name);
  await go(page, `devices?q=fan-&context=${BERLIN}/devices/fan-berlin&tab=changes`);
  await rows(page).first().getByRole('button', { name: 'Undo…' }).click();
  await button(page, 'The whole batch').click();
  await submit(page, 'Undo 2');
  await expect(dialog).toBeHidden();
  expect(await net.at('hamburg', 'export', '/devices/fan-hamburg')).not.toContain('7m');

  await page.getByRole('link', { name: 'Close panel' }).click();
  await button(page, 'Remove…').click();
  await submit(page, 'Remove 2 devices');
  await button(page, 'Undo').click();
  await submit(page, 'Restore 2');
  await button(page, 'Clear selection').click();
  await expect(count).toHaveText('2 devices');

  await net.at('berlin', 'remove', '/devices/fan-berlin', '--below');
  await page.getByRole('link', { name: 'Recently removed' }).click();
  await expect(rows(page)).toContainText(['fan-berlin']);
  await inspect(page, 'removed');
  await button(page, 'Restore…').click();
  await submit(page, 'Restore');
  await expect(page.getByText('There is no removed device to restore.')).toBeVisible();
  expect(await net.at('berlin', 'ls', '/devices')).toContain('fan-berlin');
});

test('an import into two sites is one batch, whose undo names what it lifts', async ({ net, visit }) => {
  const page = await visit('devices');
  const lines = ['Path,Site,Kind', `${BERLIN}/devices/new-1,,simulator`, '/sites/hamburg/devices/new-2,,simulator'];
  await button(page, 'Import').click();
  const buffer = Buffer.from(lines.join('\n'));
  await page.getByLabel('Spreadsheet').setInputFiles({ name: 'devices.csv', mimeType: 'text/csv', buffer });
  await submit(page, 'Import 2 devices');
  await expect(page.getByRole('dialog')).toBeHidden();

  await go(page, `tree?path=${BERLIN}/devices/new-1&tab=changes`);
  await button(page, 'Undo…').click();
  await button(page, 'The whole batch').click();
  await expect(page.getByRole('dialog').getByRole('alert')).toContainText(/lifts 2 protections.*no longer monitored/s);
  await inspect(page, 'lifts');
  await submit(page, 'Undo 2');
  await expect(page.getByRole('dialog')).toBeHidden();
  expect(await net.at('hamburg', 'ls', '/devices')).not.toContain('new-2');
});

test('an alert and its incident show what changed', async ({ net, visit }) => {
  const page = await visit('alerts');
  await net.at('berlin', 'set', '/alerts/hot:description', 'Check the valve.\nCall the plant.');
  await net.at('berlin', 'set', '/alerts/hot:description', 'Check the valve.\nCall the fitter.');
  await (await overheat(net, page, 'boiler', 'Boiler')).click();
  const expected = [
    /Command to Boiler.*admin@berlin.*91/s,
    /Created Boiler/,
    /- Call the plant\.\s*\+ Call the fitter\./,
  ];
  await expect(rows(page)).toContainText(expected);
  await rows(page).nth(2).scrollIntoViewIfNeeded();
  await inspect(page, 'alert');

  const alert = new URLSearchParams(page.url().split('?')[1]).get('alert') ?? '';
  await go(page, `alert?id=${alert}`);
  await page.getByText('What changed in the day before').click();
  await expect(rows(page)).toContainText(expected);

  const { id } = JSON.parse(await net.at('hq', 'incidents', 'open', 'Too hot', '--alert', alert, '--json'));
  await go(page, `incident?id=${id}`);
  await expect(page.getByRole('heading', { name: 'Too hot', exact: true })).toBeVisible();
  await expect(rows(page)).toContainText(expected);
  await inspect(page, 'incident');
});

test('an administrator pages through changes, finds an old value in the audit log, and erases one', async ({
  net,
  visit,
}) => {
  await net.at('hq', 'create', '/devices/own', 'simulator');
  for (let points = 1; points <= 51; points++) await net.at('hq', 'set', '/devices/own:points', String(points));
  const page = await visit('tree?path=/devices/own&tab=changes');
  await button(page, 'Older').click();
  await expect(rows(page)).toContainText(['→ 1', 'Created']);
  await button(page, 'Newer').click();
  await expect(rows(page).first()).toContainText('50 → 51');

  await page.getByRole('link', { name: 'Audit', exact: true }).click();
  await expect(page.getByRole('row', { name: 'points 51' }).getByRole('cell').last()).toHaveText('50');
  await inspect(page, 'audit');
  await page.getByRole('link', { name: 'Changes' }).click();
  await choose(page, 'Erase this change…', 'Erase');
  await expect(rows(page).first()).toContainText('49 → 50');
});

test('the toast of a removed folder restores all that was in it', async ({ net, visit }) => {
  await net.at('hq', 'create', `${BERLIN}/devices/rack`, 'folder');
  await net.at('hq', 'create', `${BERLIN}/devices/rack/fan`, 'simulator', 'points=3');
  const page = await visit(`tree?path=${BERLIN}/devices/rack`);
  await button(page, /^Actions/).click();
  await button(page, 'Remove…').click();
  await submit(page, 'Remove');
  await expect(button(page, 'Undo')).toBeVisible();
  await button(page, 'Undo').click();
  await submit(page, 'Restore 2');
  await expect(page.getByText('Restored 2 contexts')).toBeVisible();
  expect(await net.at('berlin', 'get', '/devices/rack/fan:points')).toMatch(/^3/);
});

test('a list names the site that it lacks', async ({ net, visit }) => {
  await net.topology('stop', 'hamburg');
  const page = await visit('tree?path=/sites&tab=changes');
  await expect(page.getByRole('status').filter({ hasText: 'may be incomplete' })).toContainText('hamburg');
  await inspect(page, 'gap');
});
