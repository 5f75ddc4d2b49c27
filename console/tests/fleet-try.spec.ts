import { expect } from '@playwright/test';
import { join } from 'node:path';
import { BERLIN, button, fill, go, test } from './fixtures';

const file = (when: string) =>
  `contexts:\n  /alerts/tried: {kind: alert, settings: {watch: "/devices/tried:setpoint", when: '${when}'}}`;

test('try an assignment on the past before it is saved, and when it is paused', async ({ net, visit }, {
  outputDir,
}) => {
  await net.at('berlin', 'create', '/devices/tried', 'simulator', 'points=0', 'poll_interval=1s');
  await net.at('berlin', 'set', '/system:accept_fleet', 'true');
  await expect.poll(() => net.at('berlin', 'history', '/devices/tried:setpoint')).toContain('good');
  const page = await visit('fleet');
  await expect(page.getByRole('row').filter({ hasText: BERLIN })).toContainText('Yes', { timeout: 20_000 });
  const result = page.getByRole('dialog', { name: 'Try on the past' });
  const berlin = result.getByRole('row').filter({ hasText: BERLIN });
  const done = () => result.getByRole('button', { name: 'Done' }).click();

  await go(page, 'assignments');
  await button(page, 'Add assignment').click();
  await fill(page, { Name: 'tried', Sites: '/regions/*/sites/*, /sites/*', File: file('true') });
  await page.getByRole('dialog').getByRole('button', { name: 'Try on the past' }).click();
  await expect(result.getByRole('status')).toContainText('would have raised 1 alert in the last 7 days at 1 site');
  await expect(berlin).toContainText('Partial');
  await page.screenshot({ path: join(outputDir, 'new.png') });
  await done();
  await page.getByRole('dialog').getByRole('button', { name: 'Cancel' }).click();

  await net.at(
    'hq',
    'create',
    '/fleet/tried',
    'fleet-assignment',
    `sites=${BERLIN}`,
    'enabled=false',
    `file=${file('false')}`,
  );
  await go(page, 'assignments');
  await page.getByRole('region', { name: 'tried' }).getByRole('button', { name: 'Try on the past' }).click();
  await expect(berlin).toContainText('/alerts/tried: 0 instead of 0');
  await result.getByLabel('Period').selectOption('1');
  await expect(result.getByRole('status')).toContainText('in the last 24 hours');
  await done();

  await go(page, 'tree?path=/fleet/tried&tab=settings');
  await page.getByLabel('File', { exact: true }).fill(file('true'));
  await page.screenshot({ path: join(outputDir, 'edit.png') });
  await button(page, 'Try on the past').click();
  await expect(berlin).toContainText('/alerts/tried: 1 instead of 0');
  await net.at('hq', 'remove', '/fleet/tried');
  await net.at('berlin', 'remove', '/devices/tried');
});

test('filter the audit log by path, operation and period', async ({ net, visit }, { outputDir }) => {
  await net.at('hq', 'create', '/audited', 'folder');
  await net.at('hq', 'remove', '/audited');
  const page = await visit('audit');
  const rows = page.getByRole('region', { name: 'Audit log' }).locator('tbody tr');
  const enter = async (label: string, text: string) => {
    await page.getByLabel(label, { exact: true }).fill(text);
    await page.getByLabel(label, { exact: true }).blur();
  };

  await enter('Path', '/audited');
  await expect(rows).toHaveCount(2);
  await enter('Operation', 'remove');
  await expect(rows).toHaveText([/remove\s+\/audited/]);
  await enter('Until', '2020-01-01T00:00');
  await expect(rows).toHaveCount(0);
  await enter('Until', '2199-01-01T00:00');
  await expect(rows).toHaveCount(1);
  await page.screenshot({ path: join(outputDir, 'audit.png') });
  await enter('From', '2198-01-01T00:00');
  await expect(rows).toHaveCount(0);
});
