import { expect } from '@playwright/test';
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { BERLIN, button, closeAdded, fill, go, submit, test } from './fixtures';

test('assign a file to a site, see it drift, sync it, and prune it', async ({ net, visit }, { outputDir }) => {
  await net.at('berlin', 'set', '/system:accept_fleet', 'true');
  const page = await visit('fleet');
  await expect(page.getByRole('row').filter({ hasText: BERLIN })).toContainText('Yes', { timeout: 20_000 });
  await page.screenshot({ path: join(outputDir, 'inventory.png') });

  await go(page, 'assignments');
  await button(page, 'Add assignment').click();
  await fill(page, {
    Name: 'folders',
    Sites: '/regions/*/sites/*, /sites/*',
    File: 'contexts:\n  /assigned: {kind: folder, label: From headquarters, tags: {ring: one}}',
  });
  await page.screenshot({ path: join(outputDir, 'add.png') });
  await page.getByRole('dialog').getByLabel('Staged', { exact: true }).selectOption('false');
  await submit(page, 'Add assignment');
  await closeAdded(page);
  const berlin = page.getByRole('row').filter({ hasText: BERLIN });
  await expect(berlin).toContainText('In sync', { timeout: 20_000 });

  await go(page, `tree?path=${BERLIN}/assigned`);
  await button(page, 'Actions').click();
  await button(page, 'Edit tags…').click();
  await page.getByRole('dialog').getByRole('textbox').fill('ring = two');
  await submit(page, 'Save');
  await expect(page.getByText('ring=two')).toBeVisible();
  await page.screenshot({ path: join(outputDir, 'tags.png') });

  await go(page, 'assignments');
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

test('a staged assignment pauses when a device stops answering, and is resumed', async ({ net, visit }, info) => {
  test.slow();
  await net.at('berlin', 'set', '/system:accept_fleet', 'true');
  await net.at('berlin', 'create', '/devices/staged', 'simulator');
  const page = await visit('assignments');
  await button(page, 'Add assignment').click();
  await fill(page, {
    Name: 'staged',
    Sites: BERLIN,
    File: 'contexts:\n  /devices/staged: {kind: simulator, settings: {fail_ratio: 1}}',
  });
  await page.getByRole('dialog').getByLabel('Staged', { exact: true }).selectOption('true');
  await submit(page, 'Add assignment');
  await closeAdded(page);
  await expect(page.getByText('The staged roll-out is running: ring 1.')).toBeVisible({ timeout: 20_000 });

  await expect(page.getByText('The roll-out has paused')).toBeVisible({ timeout: 60_000 });
  await expect(page.getByRole('row').filter({ hasText: BERLIN })).toContainText('/devices/staged stopped answering');
  await page.screenshot({ path: join(info.outputDir, 'paused.png') });
  expect(await net.at('hq', 'fleet', 'status', 'staged')).toMatch(/RING.*run `banyan fleet resume staged`/s);

  await button(page, 'Resume…').click();
  await page.screenshot({ path: join(info.outputDir, 'resume.png') });
  await submit(page, 'Resume');
  await expect(page.getByText('The staged roll-out is complete.')).toBeVisible({ timeout: 20_000 });
  await net.at('hq', 'remove', '/fleet/staged');
  await net.at('berlin', 'remove', '/devices/staged');
});

test('upload a release, see why a site refuses it, and end the roll-out', async ({ visit }, { outputDir }) => {
  const [folder, key, program] = [join(outputDir, 'dist'), join(outputDir, 'key'), join(outputDir, 'program')];
  mkdirSync(folder, { recursive: true });
  writeFileSync(program, randomBytes(700_000));
  execFileSync('minisign', ['-G', '-W', '-s', key, '-p', `${key}.pub`]);
  execFileSync('env', [`RELEASE_KEY=${key}`, '../tools/manifest', folder, '99.0.0', `amd64=${program}`]);

  const page = await visit('upgrade');
  await button(page, 'Upgrade the sites…').click();
  await page.getByLabel('Release folder').setInputFiles(folder);
  await page.screenshot({ path: join(outputDir, 'start.png') });
  await submit(page, 'Start the roll-out');
  await expect(page.getByRole('row').filter({ hasText: BERLIN })).toContainText('not opted in', { timeout: 20_000 });

  await button(page, 'End the roll-out…').click();
  await submit(page, 'End it');
  await expect(page.getByText('an administrator has stopped it')).toBeVisible();
  await page.screenshot({ path: join(outputDir, 'progress.png') });
});
