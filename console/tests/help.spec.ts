import type { Locator, Page } from '@playwright/test';
import { inspect } from './accessible';
import { expect, go } from './fixtures';
import { raise, test } from './solo';

/** Clicks something that opens the manual, and returns the new tab. */
async function follow(link: Locator): Promise<Page> {
  const opened = link.page().context().waitForEvent('page');
  await link.click();
  return opened;
}

test('the manual opens from Ctrl-K, a view, a form and an alert', async ({ alice: page, own }) => {
  const violations: string[] = [];
  page.context().on('console', (m) => /Content Security Policy|Trusted/.test(m.text()) && violations.push(m.text()));

  await go(page, 'events');
  const help = page.getByRole('banner').getByRole('link', { name: 'Help' });
  await expect((await follow(help)).getByRole('heading', { name: 'Events', exact: true })).toBeInViewport();

  await page.keyboard.press('Control+k');
  await page.keyboard.type('how do I monitor a website');
  const guide = await follow(page.getByRole('option', { name: 'Monitor a website Guide' }));
  await expect(guide.getByRole('heading', { level: 1 })).toHaveText('Monitor a website');
  await inspect(guide, 'guide');

  await guide.keyboard.press('Control+k');
  await guide.keyboard.type('thresholds\n');
  await expect(guide.getByRole('link', { name: 'Checks › Thresholds and overrides' })).toBeVisible();
  await inspect(guide, 'results');

  await page.keyboard.press('Control+k');
  await page.keyboard.type('add a device\n');
  await page.getByRole('dialog').getByRole('button', { name: /^ping/i }).click();
  await expect(await follow(page.getByRole('dialog').getByRole('link', { name: 'Help' }))).toHaveURL(/devices\/ping$/);
  await page.keyboard.press('Escape');

  await raise(own, 'pump', 95);
  await go(page, 'alerts');
  await page.getByRole('row').filter({ hasText: 'pump is hot' }).click();
  await expect(await follow(page.getByRole('link', { name: /in the manual/ }))).toHaveURL(/alerts#life-cycle$/);
  expect(violations).toEqual([]);
});
