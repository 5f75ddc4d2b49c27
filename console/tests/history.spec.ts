import { expect, test } from '@playwright/test';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Network } from './network';

const TOPOLOGY = `network: history
nodes:
  hq: {}
  berlin: {devices: {/devices/local: {kind: host, poll_interval: 1s}}}
links:
  - {provider: berlin, consumer: hq, dials: provider, export: {right: view}, mount: /sites/berlin}
`;

test('chart the past of a remote variable, zoom, and lose its owner', async ({ browser }, { outputDir }) => {
  const network = await Network.up(TOPOLOGY);
  try {
    const rows = ['time,value'];
    for (let ago = 3300; ago > 120; ago -= 2)
      if (ago > 1500 || ago < 1200)
        rows.push(`${Date.now() - ago * 1000},${40 + 20 * Math.sin(ago / 250) + (ago % 7)}`);
    const file = join(network.home, 'past.csv');
    writeFileSync(file, rows.join('\n'));
    await network.at('berlin', 'history', 'import', '/devices/local:cpu_percent', file);

    const page = await network.signIn(browser, 'hq');
    const errors: string[] = [];
    page.on('pageerror', (error) => errors.push(error.message));
    await page.evaluate(() => (location.hash = '#/tree?path=/sites/berlin/devices/local'));
    await page.getByTitle('Chart the history of cpu_percent').click();
    const dialog = page.getByRole('dialog');
    await expect(dialog).toContainText('in periods of 8 s');
    const plot = dialog.locator('.u-over');
    await plot.hover({ position: { x: 100, y: 100 } });
    await expect(dialog.locator('.u-legend')).toContainText('%');
    await page.screenshot({ path: join(outputDir, 'chart.png') });

    await page.mouse.down();
    await plot.hover({ position: { x: 150, y: 100 } });
    await plot.hover({ position: { x: 200, y: 100 } });
    await page.mouse.up();
    await expect(dialog).toContainText('in periods of 2 s');

    await network.topology('stop', 'berlin');
    await dialog.getByRole('button', { name: 'Reset zoom' }).click();
    await expect(dialog).toContainText('No answer from berlin');
    expect(errors).toEqual([]);
  } finally {
    await network.down();
  }
});
