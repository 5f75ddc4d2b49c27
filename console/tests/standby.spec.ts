import { expect } from '@playwright/test';
import { join } from 'node:path';
import { inspect } from './accessible';
import { button, fill, go, submit } from './fixtures';
import { Network } from './network';
import { test } from './story';

const TOPOLOGY = `
network: standby
nodes:
  hq: {}
  berlin:
    devices:
      /devices/freezer: {kind: simulator}
links:
  - {provider: berlin, consumer: hq, dials: provider, export: {paths: ["/**"], right: configure, secrets: true}, mount: /sites/berlin}
`;

test('tell the staff of many sites only while HQ is unreachable', async ({ browser }, { outputDir }) => {
  const net = await Network.up(TOPOLOGY);
  try {
    await net.at('berlin', 'set', '/system:accept_fleet', 'true');
    await net.at('berlin', 'set', '/exports/hq:allow_support', 'true');
    const page = await net.signIn(browser, 'hq', 'admin');
    await go(page, 'assignments');

    await button(page, 'When a site is cut off…').click();
    await expect(page.getByRole('dialog')).toContainText('The administrator of a site can obtain a password');
    await fill(page, {
      Sites: '/sites/*',
      Server: 'mail.example.org',
      Username: 'shops',
      Password: 'hunter2: "x" #',
      From: 'banyan@example.org',
      To: 'staff@example.org',
    });
    await inspect(page, 'form');
    await page.screenshot({ path: join(outputDir, 'form.png') });
    await submit(page, 'Assign');

    await expect.poll(() => net.at('hq', 'fleet', 'status'), { timeout: 30_000 }).toContain('in-sync');
    expect(await net.at('hq', 'get', '/fleet/standby-staff:file')).not.toContain('hunter2');
    await go(page, 'coverage');
    await expect(page.getByText('1 device with a standby route')).toBeVisible();
    await page.context().close();
  } finally {
    await net.down();
  }
});
