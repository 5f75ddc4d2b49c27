import type { Locator, Page } from '@playwright/test';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { BERLIN, button, expect, go, overheat, submit, test } from './fixtures';
import type { Network } from './network';

/** Gives a variable a past: 10 until 40 minutes ago, then nothing, and 30 from 20 minutes ago. */
async function importPast(net: Network, node: string, address: string) {
  const rows = ['time,value'];
  for (let ago = 7200; ago > 900; ago -= 5)
    if (ago > 2400 || ago < 1200) rows.push(`${Date.now() - ago * 1000},${ago > 2400 ? 10 : 30}`);
  const file = join(net.home, 'past.csv');
  writeFileSync(file, rows.join('\n'));
  await expect(() => net.at(node, 'history', 'import', address, file)).toPass();
}

/** Points at a fraction of a chart's width. A refresh replaces the canvas, but not its place. */
async function point(page: Page, within: Locator, fraction: number) {
  await expect(async () => {
    const box = await within.locator('.u-over').evaluate((over) => over.getBoundingClientRect().toJSON());
    expect(box.width).toBeGreaterThan(0);
    await page.mouse.move(box.x + box.width * fraction, box.y + box.height / 2, { steps: 2 });
  }).toPass();
}

test('chart the past of a remote variable, compare, zoom, and lose its owner', async ({ net, visit }) => {
  await net.at('hamburg', 'create', '/devices/crane', 'simulator', '--label', 'Crane');
  await importPast(net, 'hamburg', '/devices/crane:setpoint');
  const page = await visit('tree?path=/sites/hamburg/devices/crane');
  await page.getByTitle('Chart the history of setpoint').click();
  const dialog = page.getByRole('dialog');
  const tip = page.getByRole('tooltip');
  await expect(dialog).toContainText('Means over 10 s');
  await point(page, dialog, 0.1);
  await expect(tip.locator('strong')).toHaveText('10');
  await point(page, dialog, 0.48);
  await expect(tip).toContainText('No good value');

  await dialog.getByLabel('Compare with').selectOption('With an hour earlier');
  await expect(button(page, /1 h earlier/)).toBeVisible();
  await point(page, dialog, 0.69);
  await expect(tip.locator('strong')).toHaveText(['30', '10']);

  await page.mouse.down();
  await point(page, dialog, 0.79);
  await page.mouse.up();
  await expect(dialog).toContainText('Means over 1 s');

  await net.topology('stop', 'hamburg');
  try {
    await button(page, '6 h').click();
    await expect(dialog).toContainText('No answer from hamburg');
  } finally {
    await net.topology('start', 'hamburg');
  }
});

test('a chart marks an alert, also after it has closed', async ({ net, visit }) => {
  const page = await visit('alerts');
  const row = await overheat(net, page, 'dryer', 'Dryer');
  await row.hover();
  await row.getByRole('button', { name: 'Acknowledge' }).click();
  await net.at('berlin', 'set', '/devices/dryer:setpoint', '20');
  await expect.poll(() => net.at('berlin', 'alerts', '--json')).not.toContain('Dryer');
  const { time } = JSON.parse(await net.at('berlin', 'get', '/devices/dryer:setpoint', '--json'));
  const [from, until] = [-600_000, 600_000].map((offset) => new Date(Date.parse(time) + offset).toISOString());
  await go(page, `explore?v=${BERLIN}/devices/dryer:setpoint&from=${from}&until=${until}`);
  await point(page, page.getByRole('main'), 0.5);
  await expect(page.getByRole('tooltip')).toContainText('Dryer is too hot');
});

test('a text has a list of its changes', async ({ net, visit }) => {
  await net.at('berlin', 'create', '/devices/gate', 'plant', 'type=door', 'poll_interval=1s');
  const page = await visit(`tree?path=${BERLIN}/devices/gate`);
  await expect(page.getByRole('row', { name: /^State OK/ })).toBeVisible();
  await net.at('berlin', 'call', '/devices/gate:disconnect', 'for=1h');
  await expect(page.getByRole('row', { name: /^State No response/ })).toBeVisible();
  await page.getByTitle('Chart the history of state', { exact: true }).click();
  await expect(page.getByRole('region', { name: 'Changes' })).toContainText(/no-response[^]*ok/);
  await net.at('berlin', 'call', '/devices/gate:disconnect', 'for=0s');
});

test('a variable without a value has a chart', async ({ net, visit }) => {
  await net.at('hq', 'create', '/devices/mill', 'simulator', 'enabled=false');
  await importPast(net, 'hq', '/devices/mill:setpoint');
  const page = await visit('tree?path=/devices/mill');
  await page.getByTitle('Chart the history of setpoint').click();
  await expect(page.getByRole('dialog')).toContainText('Means over 10 s');
  await net.at('hq', 'remove', '/devices/mill');
});

test('a chart counts the corrected readings', async ({ net, visit }) => {
  await net.at('hq', 'create', '/devices/kiln-2', 'simulator', 'enabled=false');
  const [file, now] = [join(net.home, 'corrected.csv'), Date.now()];
  for (const value of [10, 11]) {
    writeFileSync(file, `time,value\n${now - 1_800_000},${value}\n${now - 900_000},20`);
    await expect(() => net.at('hq', 'history', 'import', '/devices/kiln-2:setpoint', file, '--replace')).toPass();
  }
  const page = await visit('tree?path=/devices/kiln-2');
  await page.getByTitle('Chart the history of setpoint').click();
  await expect(page.getByRole('dialog')).toContainText('1 reading was corrected.');
  await net.at('hq', 'remove', '/devices/kiln-2');
});

test('delete a range of wrong values', async ({ net, visit }) => {
  await net.at('hq', 'create', '/devices/press', 'simulator', 'enabled=false');
  await importPast(net, 'hq', '/devices/press:setpoint');
  const page = await visit('tree?path=/devices/press');
  await page.getByTitle('Chart the history of setpoint').click();
  await expect(page.getByRole('dialog')).toContainText('Means over 10 s');
  await expect(button(page, 'Delete this range…')).toBeHidden();
  await button(page, 'Earlier').click();
  await button(page, 'Delete this range…').click();
  await button(page, 'Delete').click();
  await expect(button(page, 'Delete')).toBeHidden();
  const since = (ago: string) => net.at('hq', 'history', '/devices/press:setpoint', '--since', ago);
  expect(await since('85m')).not.toMatch(/ 10 +good/);
  expect(await since('3h')).toMatch(/ 10 +good[^]*gap[^]* 30 +good/);
  await net.at('hq', 'remove', '/devices/press');
});

test('explore by picking, by choosing, and in PromQL', async ({ net, visit }) => {
  await net.at('hq', 'create', '/devices/silo', 'simulator', '--label', 'Silo');
  await importPast(net, 'hq', '/devices/silo:setpoint');
  const page = await visit('explore?last=1h');
  const series = page.getByRole('table', { name: 'Series' });
  await button(page, 'Add variables').click();
  await page.getByLabel('Find a device').fill('silo');
  await page.getByRole('checkbox', { name: /^Setpoint/ }).check();
  await submit(page, 'Choose');
  await expect(series.getByRole('row', { name: /Silo · Setpoint/ })).toContainText('30');

  const saved = page.waitForEvent('download');
  await button(page, 'Chart actions').click();
  await button(page, 'Download CSV').click();
  expect(readFileSync(await (await saved).path(), 'utf8')).toMatch(/Z,10\r\n[^]*Z,\r\n[^]*Z,30\r\n/);

  await page.getByRole('link', { name: 'Across devices' }).click();
  await page.getByRole('combobox', { name: 'Variable' }).selectOption('setpoint');
  await page.getByRole('combobox', { name: 'At', exact: true }).selectOption('hq');
  await page.getByRole('combobox', { name: 'Show' }).selectOption('Highest');
  await page.getByRole('link', { name: 'PromQL' }).click();
  const query = page.getByLabel('PromQL query');
  await expect(query).toHaveValue('max(setpoint{node="hq"})');

  await query.fill('');
  const steps = [
    ['2 * setpoi', 'setpoint'],
    ['{pa', 'path'],
    ['"silo', '/devices/silo'],
  ] as const;
  for (const [typed, offered] of steps) {
    await query.pressSequentially(typed);
    await expect(page.getByRole('listbox').getByRole('option').first().locator('code')).toHaveText(offered);
    await query.press('Tab');
  }
  await query.press('Enter');
  await expect(page.getByRole('main')).toContainText('parse error');
  await query.pressSequentially('}\n');
  await expect(query).toHaveValue('2 * setpoint{path="/devices/silo"}');
  await expect(series).toContainText('60');
});
