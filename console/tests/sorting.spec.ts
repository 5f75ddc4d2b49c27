// The order of tables and of the Tree.
import { type Locator, type Page } from '@playwright/test';
import axe from 'axe-core';
import { button, expect, go, test } from './fixtures';

const header = (page: Page, name: string) => page.getByRole('columnheader', { name, exact: true });

/** Waits until the rows begin with these texts, in this order. */
const expectOrder = (rows: Locator, ...texts: string[]) =>
  expect(rows).toHaveText(texts.map((text) => new RegExp(`^\\s*${text}(?!\\d)`)));

/** Makes the node answer in pages of two. */
const shortPages = (page: Page) =>
  page.route(/\/find\?.*(devices=true|kind=queue)&/, (route) =>
    route.continue({
      url: route
        .request()
        .url()
        .replace(/limit=\d+/, 'limit=2'),
    }),
  );

async function expectAccessible(page: Page, name: string) {
  await page.screenshot({ path: test.info().outputPath(`${name}.png`) });
  await page.evaluate(axe.source);
  const { violations } = await page.evaluate(() => (globalThis as unknown as { axe: typeof axe }).axe.run());
  const serious = violations.filter((v) => v.impact === 'serious' || v.impact === 'critical');
  expect(serious.map((v) => `${name}, ${v.id}: ${v.nodes[0]?.html}`)).toEqual([]);
}

test('sort by value, by keyboard too, while no row moves under the pointer', async ({ net, visit }) => {
  const put = (name: string, bytes: number) => net.at('hq', 'call', `/queues/${name}:put`, `body=${'x'.repeat(bytes)}`);
  const names = ['sort-1', 'sort-10', 'sort-2'];
  try {
    for (const name of names) await net.at('hq', 'create', `/queues/${name}`, 'queue');
    await put('sort-10', 2000);
    await put('sort-2', 500);
    const page = await visit('queues');
    const rows = page.getByRole('row', { name: /^sort-/ });

    await button(page, 'Queue').click();
    await expectOrder(rows, 'sort-1', 'sort-2', 'sort-10');
    await expect(header(page, 'Queue')).toHaveAttribute('aria-sort', 'ascending');
    await page.keyboard.press('Enter');
    await expectOrder(rows, 'sort-10', 'sort-2', 'sort-1');
    await expect(header(page, 'Queue')).toHaveAttribute('aria-sort', 'descending');
    await page.keyboard.press('Space');
    await expectOrder(rows, ...names);
    await expect(header(page, 'Queue')).not.toHaveAttribute('aria-sort');

    // The empty queue has no oldest message, and is last in both directions.
    await button(page, 'Oldest age').click();
    await expect(rows.last()).toContainText(/sort-1(?!\d)/);
    await button(page, 'Oldest age').click();
    await expect(header(page, 'Oldest age')).toHaveAttribute('aria-sort', 'descending');
    await expect(rows.last()).toContainText(/sort-1(?!\d)/);

    // As texts, 2 KiB would come before 500 B.
    await button(page, 'Size').click();
    await expectOrder(rows, 'sort-1', 'sort-2', 'sort-10');
    await expect(page.getByText('Sorted: only')).toHaveCount(0);
    await expectAccessible(page, 'queues');

    await rows.nth(1).hover();
    await put('sort-1', 9000);
    await expect(rows.filter({ hasText: 'KiB' })).toHaveCount(2);
    await expectOrder(rows, 'sort-1', 'sort-2', 'sort-10');
    await page.mouse.move(0, 0);
    await expectOrder(rows, 'sort-2', 'sort-10', 'sort-1');

    await rows.last().hover();
    const place = await rows.last().boundingBox();
    await net.at('hq', 'remove', '/queues/sort-2');
    await expectOrder(rows, 'sort-10', 'sort-1');
    expect(await rows.last().boundingBox()).toEqual(place);
    await page.mouse.move(0, 0);
    await expect(page.getByText('No longer listed')).toHaveCount(0);

    await net.at('hq', 'create', '/queues/sort-2', 'queue');
    await shortPages(page);
    await page.reload();
    await button(page, 'Next').click();
    await expect(button(page, 'Previous')).toBeEnabled();
    // A sort covers the rows and values of all pages, whichever page it starts from.
    await button(page, 'Size').click();
    await expectOrder(rows, 'sort-2', 'sort-10', 'sort-1');
    await expect(page.getByText('Sorted: only')).toHaveCount(0);
    await expect(button(page, 'Next')).toHaveCount(0);
    await expectAccessible(page, 'page');
  } finally {
    for (const name of names) await net.at('hq', 'remove', `/queues/${name}`).catch(() => {});
  }
});

test('contexts are in natural order, and a sort of devices covers all pages', async ({ net, visit }) => {
  const natural = ['Gi0/1', 'Gi0/2', 'Gi0/10'];
  try {
    await net.at('hq', 'create', '/devices/sorted', 'folder');
    for (const port of ['1', '2', '10'])
      await net.at('hq', 'create', `/devices/sorted/gi-${port}`, 'simulator', '--label', `Gi0/${port}`);
    const page = await visit('tree?path=/devices/sorted/gi-1');
    await expectOrder(page.getByRole('treeitem', { name: /^Gi0/ }), ...natural);
    await go(page, 'tree?path=/devices/sorted&tab=contents');
    const rows = page.getByRole('row', { name: /^Gi0/ });
    await expectOrder(rows, ...natural);

    await shortPages(page);
    await go(page, 'devices');
    await page.getByLabel('Search devices').fill('Gi0/');
    const devices = page.getByRole('row', { name: /Gi0/ });
    await expect(devices).toHaveCount(3);
    await button(page, 'Device').click();
    await expectOrder(devices, ...natural);
    await page.keyboard.press('Enter');
    await expectOrder(devices, ...natural.toReversed());
    await expectAccessible(page, 'devices');
  } finally {
    await net.at('hq', 'remove', '--below', '/devices/sorted').catch(() => {});
  }
});

test('sort alerts, and the events that are loaded', async ({ net, visit }) => {
  const names = ['sorted-2', 'sorted-10'];
  try {
    await net.at('hq', 'create', '/devices/sorted-alarm', 'simulator');
    for (const name of names) {
      const when = ['watch=/devices/sorted-alarm:setpoint', 'when=value > -1000'];
      await net.at('hq', 'create', `/alerts/${name}`, 'alert', ...when, 'severity=warning', `message=${name}`);
    }
    const page = await visit('alerts');
    const rows = page.getByRole('row', { name: /sorted-\d/ });
    await button(page, 'Alert').click();
    await expect(rows).toContainText(names);
    await button(page, 'Alert').click();
    await expect(rows).toContainText(names.toReversed());
    await expectAccessible(page, 'alerts');

    await go(page, 'events?q=path:/alerts sorted create');
    await button(page, 'Message').click();
    await expect(rows).toContainText(names);
    await button(page, 'Message').click();
    await expect(rows).toContainText(names.toReversed());
    await expect(page.getByText('Sorted: only')).toBeVisible();
    await expectAccessible(page, 'events');
  } finally {
    for (const path of [...names.map((name) => `/alerts/${name}`), '/devices/sorted-alarm'])
      await net.at('hq', 'remove', '--below', path).catch(() => {});
  }
});

test('the Tree hides built-in folders while they are empty', async ({ net, visit }) => {
  const page = await visit('tree?path=/sites/hamburg/devices');
  // The tree draws only the rows in view, and the system folders of two nodes fill a screen.
  await page.setViewportSize({ width: 1440, height: 3000 });
  // Only hamburg is open at this depth.
  const folder = (name: string) => page.getByRole('treeitem', { name, level: 3 });
  try {
    await net.at('hamburg', 'create', '/sorted-own', 'folder');
    await expect(folder('sorted-own')).toBeVisible();
    await expect(folder('Queues')).toHaveCount(0);
    await page.getByLabel('Show system folders').check();
    await expect(folder('Queues')).toBeVisible();
    await page.getByLabel('Show system folders').uncheck();
    await expect(folder('Queues')).toHaveCount(0);
    await net.at('hamburg', 'create', '/queues/sorted', 'queue');
    await expect(folder('Queues')).toBeVisible();
  } finally {
    for (const path of ['/sorted-own', '/queues/sorted']) await net.at('hamburg', 'remove', path).catch(() => {});
  }
});
