import { expect } from '@playwright/test';
import { join } from 'node:path';
import { Network } from './network';
import { test } from './story';

test('see a cluster, change its leader, and lose the member that serves the page', async ({ browser }, {
  outputDir,
}) => {
  const network = await Network.up('network: cluster\nnodes:\n  hq: {members: 3}\n');
  try {
    const page = await network.signIn(browser, 'hq');
    await page.evaluate(() => (location.hash = '#/cluster'));
    await expect(page.getByText('1 of the voters may fail')).toBeVisible();
    const dialog = page.getByRole('dialog');
    const row = (member: string) => page.getByRole('row').filter({ has: page.getByText(member, { exact: true }) });

    await page.getByRole('button', { name: 'Add member' }).click();
    await dialog.getByRole('button', { name: 'Create token' }).click();
    await expect(dialog.getByTestId('token')).toContainText('bcl_');
    await dialog.getByRole('button', { name: 'Done' }).click();

    await expect(async () => {
      await page.keyboard.press('Escape');
      const leads = row('m2').getByRole('cell', { name: 'Leader', exact: true });
      if (await leads.isVisible()) return;
      await row('m2').getByRole('button', { name: 'Make leader' }).click({ timeout: 5000 });
      await dialog.getByRole('button', { name: 'Make leader' }).click();
      await expect(leads).toBeVisible({ timeout: 15_000 });
    }).toPass();

    const first = new URL(page.url()).origin;
    process.kill(network.node('hq').pid, 'SIGKILL');
    await page.waitForURL((url) => url.origin !== first, { timeout: 90_000 });
    await expect(row('m1')).toContainText('Down');
    await expect(page.getByText('No fault tolerance')).toBeVisible();
    await page.screenshot({ path: join(outputDir, 'cluster.png') });
    await page.context().close();
  } finally {
    await network.down();
  }
});
