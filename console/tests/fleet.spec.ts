import { expect } from '@playwright/test';
import { join } from 'node:path';
import { BERLIN, button, fill, go, submit, test } from './fixtures';

test('assign a file to a site, see it drift, sync it, and prune it', async ({ net, visit }, { outputDir }) => {
  await net.at('berlin', 'set', '/system:accept_fleet', 'true');
  const page = await visit('fleet');
  await expect(page.getByRole('row').filter({ hasText: BERLIN })).toContainText('Yes', { timeout: 20_000 });
  await page.screenshot({ path: join(outputDir, 'inventory.png') });

  await go(page, 'fleet?section=assignments');
  await button(page, 'Add assignment').click();
  await fill(page, {
    Name: 'folders',
    Sites: '/regions/*/sites/*, /sites/*',
    File: 'contexts:\n  /assigned: {kind: folder, label: From headquarters, tags: {ring: one}}',
  });
  await page.screenshot({ path: join(outputDir, 'add.png') });
  await submit(page, 'Add assignment');
  await go(page, 'fleet?section=assignments');
  const berlin = page.getByRole('row').filter({ hasText: BERLIN });
  await expect(berlin).toContainText('In sync', { timeout: 20_000 });

  await go(page, `tree?path=${BERLIN}/assigned`);
  await button(page, 'Actions').click();
  await button(page, 'Edit tags…').click();
  await page.getByRole('dialog').getByRole('textbox').fill('ring = two');
  await submit(page, 'Save');
  await expect(page.getByText('ring=two')).toBeVisible();
  await page.screenshot({ path: join(outputDir, 'tags.png') });

  await go(page, 'fleet?section=assignments');
  await berlin.getByText('it was changed after it was applied').click();
  await expect(berlin).toContainText('-tags.ring: two');
  await page.screenshot({ path: join(outputDir, 'drift.png') });
  await button(page, 'Sync').click();
  await expect(berlin).toContainText('In sync', { timeout: 20_000 });
  expect(await net.at('berlin', 'tags', '/assigned')).toContain('one');

  await net.at('hq', 'set', '/fleet/folders:file', 'contexts: {}');
  await button(page, '1 no longer assigned…').click();
  const leftover = page.getByRole('dialog').getByRole('row', { name: `${BERLIN}/assigned` });
  await expect(leftover).toContainText('Removable');
  await page.screenshot({ path: join(outputDir, 'prune.png') });
  expect(await net.at('berlin', 'ls', '/')).toContain('assigned');
  await submit(page, 'Remove 1 context');
  await expect(leftover).toContainText('Removed');
  expect(await net.at('berlin', 'ls', '/')).not.toContain('assigned');
  await net.at('hq', 'remove', '/fleet/folders');
});
