// One invitation for several probes, which are then approved and rejected.
import { expect } from '@playwright/test';
import { join } from 'node:path';
import { button, fill, go, submit } from './fixtures';
import { Network } from './network';
import { test } from './story';

test('probes of one invitation are approved and rejected', async ({ browser }, { outputDir }) => {
  const network = await Network.up('network: many\nnodes: {hq: {}, kiel: {}, laboe: {}, unknown: {}}\n');
  try {
    const page = await network.signIn(browser, 'hq', 'admin');
    await go(page, 'approvals');
    await button(page, 'Invite many probes').click();
    await fill(page, { Name: 'shops', 'Tags of the sites': 'role=shop, env=prod' });
    await page.screenshot({ path: join(outputDir, 'invite.png') });
    await submit(page, 'Create invitation');
    const token = await page.getByText(/banyan1\./).innerText();
    await page.keyboard.press('Escape');

    for (const probe of ['kiel', 'laboe', 'unknown']) await network.at(probe, 'join', token);
    await expect(page.getByText('3 waiting')).toBeVisible();
    await page.screenshot({ path: join(outputDir, 'waiting.png') });
    await page
      .getByRole('row', { name: /unknown/ })
      .getByRole('button', { name: 'Reject' })
      .click();
    await submit(page, 'Reject');
    await expect(page.getByText('2 waiting')).toBeVisible();
    await button(page, 'Approve all').click();
    await submit(page, 'Approve');
    await expect(page.getByText('No probe needs approval')).toBeVisible();
    expect(await network.at('hq', 'get', '/mounts/laboe:site_tags')).toContain('role=shop');

    await go(page, 'invitations');
    await button(page, 'Withdraw').click();
    await expect(page.getByRole('row', { name: /shops/ })).toContainText(/revoked/i);
  } finally {
    await network.down();
  }
});
