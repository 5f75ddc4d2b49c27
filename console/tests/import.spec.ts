import { readFileSync } from 'node:fs';
import type { Page } from '@playwright/test';
import { inspect } from './accessible';
import { button, expect, go, submit } from './fixtures';
import { test } from './solo';

async function upload(page: Page, buffer: Buffer) {
  if (!(await page.getByRole('dialog').isVisible())) await button(page, 'Import').click();
  await page.getByLabel('Spreadsheet').setInputFiles({ name: 'devices.csv', mimeType: 'text/csv', buffer });
}
const lines = (...rows: string[]) => Buffer.from(rows.join('\n'));
const summary = (page: Page) => page.getByRole('dialog').getByRole('status');
const table = (page: Page, name: string) => page.getByRole('table', { name });

async function picture(page: Page, name: string) {
  await page.setViewportSize({ width: 1280, height: 900 });
  await page.screenshot({ path: test.info().outputPath(`${name}.png`) });
}

test('an import lists all problems at once, and adds the good rows', async ({ own, alice: page }) => {
  await own.at(
    'hq',
    'create',
    '/devices/web-1',
    'http',
    'url=http://127.0.0.1:1/a',
    'enabled=false',
    '--label',
    'Shop',
  );
  await own.at('hq', 'create', '/devices/door', 'tcp', 'address=127.0.0.1:1', 'enabled=false');
  await go(page, 'devices');
  await upload(
    page,
    lines(
      'Devices of the north wing',
      'Name,Kind,Address,Enabled,Owner',
      'Shop,website,http://127.0.0.1:1/a,false,IT',
      'gate,TCP,127.0.0.1:1,false,IT',
      'typo,ping,127.0.0.300,false,IT',
      'toaster,toaster,127.0.0.1,false,IT',
      'wide,ping,127.0.0.1,false,IT,Facilities',
      'narrow,ping,127.0.0.1,false',
      'unsure,ping,127.0.0.1,perhaps,IT',
      'twice,ping,127.0.0.2,false,IT',
      'twice,ping,127.0.0.3,false,IT',
      'good,ping,127.0.0.4,false,IT',
      'Total: 10 devices',
    ),
  );
  await expect(summary(page)).toContainText('10 rows: 2 new, 0 to update, 1 unchanged, 7 with problems');
  await expect(table(page, 'Problems').locator('tbody tr')).toHaveText([
    /^5.*127\.0\.0\.300/,
    /^6.*not a kind/,
    /^7.*more cells/,
    /^8.*fewer cells/,
    /^9.*perhaps/,
    /^10–11.*named twice/,
  ]);
  await expect(table(page, 'Warnings')).toContainText(/4.*endpoint as \/devices\/door/);
  await expect(page.getByText('not part of the table: 1, 13')).toBeVisible();
  await expect(page.getByText('Columns left out: “Owner”')).toBeVisible();
  await picture(page, 'problems');
  await inspect(page, 'problems');

  await page.getByRole('combobox', { name: 'Owner' }).selectOption('Name');
  await expect(page.getByText('Columns left out: “Name”')).toBeVisible();
  await page.getByRole('combobox', { name: 'Name' }).selectOption('Name');
  await submit(page, 'Import 2 devices, skip 7 rows');
  await expect(page.getByRole('dialog')).toBeHidden();
  await expect(page.getByText('4 devices', { exact: true })).toBeVisible();
});

test('an import asks for the encoding and the sheet', async ({ own, alice: page }) => {
  await go(page, 'devices');
  await upload(page, Buffer.from('Name;Kind\nplain;simulator\nPumpe Süd;simulator\n', 'latin1'));
  await expect(page.getByRole('dialog').getByRole('alert')).toContainText('line 3');
  await picture(page, 'undecodable');
  const encoding = page.getByRole('combobox', { name: 'Encoding' });
  await encoding.selectOption({ label: 'Cyrillic (windows-1251)' });
  await expect(page.getByRole('list', { name: 'Affected lines' })).toHaveText('Line 3: Pumpe Sьd');
  await encoding.selectOption({ label: 'Western European (windows-1252)' });
  await expect(page.getByRole('list', { name: 'Affected lines' })).toHaveText('Line 3: Pumpe Süd');
  await expect(summary(page)).toContainText('2 new');
  await picture(page, 'encoding');
  await submit(page, 'Import 2 devices');
  await expect(page.getByRole('dialog')).toBeHidden();
  expect(await own.at('hq', 'ls', '/devices')).toContain('Pumpe Süd');

  await upload(page, readFileSync('tests/testdata/two-sheets.xlsx'));
  await page.getByRole('combobox', { name: 'Sheet' }).selectOption('South');
  await expect(table(page, 'First rows')).toContainText('south-2');
  await expect(summary(page)).toContainText('2 new');
});

test('an export comes back unchanged, and has no formula', async ({ own, alice: page }) => {
  const labels = ['-80 freezer', '=A1', "'=A1", "''+1", 'Store; -20 C', "a;'=b", '"=x"', "'plain", 'Total'];
  for (const [i, label] of labels.entries())
    await own.at(
      'hq',
      'create',
      `/devices/d${i}`,
      'tcp',
      `address=127.0.0.1:${i + 1}`,
      'enabled=false',
      `--label=${label}`,
    );
  await own.at('hq', 'tags', '/devices/d0', 'range=low;-80');
  await go(page, 'devices');
  await expect(page.getByText(`${labels.length} devices`, { exact: true })).toBeVisible();
  const [download] = await Promise.all([page.waitForEvent('download'), button(page, 'Export').click()]);
  const exported = readFileSync(await download.path());
  for (const cell of [`"'-80 freezer"`, `"'=A1"`, `"''=A1"`, `"Store;' -20 C"`])
    expect(String(exported)).toContain(cell);

  await upload(page, exported);
  await expect(summary(page)).toContainText(`0 new, 0 to update, ${labels.length} unchanged.`);
});

for (const count of [500, 5000])
  test(`an import checks ${count} rows`, async ({ alice: page }) => {
    const check = async (name: string, isBad: (i: number) => boolean, expected: string) => {
      const rows = Array.from(
        { length: count },
        (_, i) => `d${i},tcp,127.0.0.${isBad(i) ? 300 : 1}:${i + 1},false,false`,
      );
      const began = performance.now();
      await upload(page, lines('Name,Kind,Address,Enabled,TLS', ...rows));
      await expect(summary(page)).toContainText(expected, { timeout: 90_000 });
      console.log(`${count} rows, ${name}: ${Math.round(performance.now() - began)} ms`);
    };
    await go(page, 'devices');
    await check('all refused', () => true, `0 unchanged, ${count} with problems`);
    await check('a tenth refused', (i) => i % 10 === 0, `0 unchanged, ${count / 10} with problems`);
    await check('all new', () => false, `${count} new`);
    await submit(page, `Import ${count.toLocaleString('en')} devices`);
    await expect(page.getByRole('dialog')).toBeHidden({ timeout: 90_000 });
    await check('all unchanged', () => false, `${count} unchanged`);
  });
