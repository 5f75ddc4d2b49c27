import { expect } from '@playwright/test';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { inspect } from './accessible';
import { Network } from './network';
import { test } from './story';

const TOPOLOGY = `network: reports
nodes:
  hq: {}
  berlin: {devices: {/devices/meter: {kind: simulator}}}
links:
  - {provider: berlin, consumer: hq, dials: provider, export: {right: view}, mount: /sites/berlin}
`;

test('make a consumption report, download it, save it, and lose its site', async ({ browser }, { outputDir }) => {
  const network = await Network.up(TOPOLOGY);
  try {
    const file = join(network.home, 'past.csv');
    const readings = [100, 140, 195, 230, 12, 70, 118, 160];
    writeFileSync(file, ['time,value', ...readings.map((v, i) => `2025-11-0${i + 1}T00:00:00Z,${v}`)].join('\n'));
    await network.at('berlin', 'history', 'import', '/devices/meter:setpoint', file);
    await network.at('berlin', 'create', '/reports/weekly', 'table', 'variables=setpoint', 'format=csv');
    await network.at('berlin', 'call', '/reports/weekly:store');

    const page = await network.signIn(browser, 'hq');
    await page.evaluate(() => (location.hash = '#/reports?type=consumption'));
    await page.getByLabel('Variables').fill('setpoint');
    await page.getByLabel('Period').fill('2025-11-01..2025-11-07');
    await page.getByText(/more settings$/).click();
    await page.getByLabel(/Time ?zone/).fill('UTC');
    await page.getByRole('button', { name: 'Run', exact: true }).click();
    await expect(page.getByRole('row', { name: '2025-11-04' }).first()).toContainText(/12.*reset/s);
    await expect(page.getByRole('img', { name: 'Consumption' })).toBeVisible();
    await inspect(page, 'report');

    const download = page.waitForEvent('download');
    await page.getByRole('button', { name: 'Download' }).click();
    await page.getByRole('button', { name: 'CSV' }).click();
    expect(readFileSync(await (await download).path(), 'utf8')).toContain('berlin,2025-11-02,55,');

    await page.getByRole('button', { name: 'Record a meter change' }).click();
    const change = page.getByRole('dialog', { name: 'Add meter change' });
    await change.getByLabel('Label').fill('New meter');
    await change.getByLabel('Meter', { exact: true }).fill('/sites/berlin/devices/meter:setpoint');
    await change.getByLabel('Time', { exact: true }).fill('2025-11-04T12:00');
    await change.getByLabel('Old reading').fill('250');
    await change.getByLabel('New reading').fill('2');
    await change.getByRole('button', { name: 'Add meter change' }).click();
    await expect(change).toBeHidden();
    await page.getByRole('button', { name: 'Run', exact: true }).click();
    await expect(page.getByRole('row', { name: '2025-11-04' }).first()).toContainText(/30.*complete/s);

    await page.getByRole('button', { name: 'Declare a meter type' }).click();
    const declaration = page.getByRole('dialog', { name: 'Add meter type' });
    await declaration.getByLabel('Label').fill('Daily amounts');
    await declaration.getByLabel('Paths', { exact: true }).fill('/sites/berlin/devices/meter');
    await declaration.getByLabel('Variables').fill('setpoint');
    await declaration.getByLabel('Meter type', { exact: true }).selectOption('interval-start');
    await page.screenshot({ path: join(outputDir, 'meter-type.png') });
    await declaration.getByRole('button', { name: 'Add meter type' }).click();
    await expect(declaration).toBeHidden();
    await page.getByRole('button', { name: 'Run', exact: true }).click();
    await expect(page.getByRole('row', { name: '2025-11-04' }).first()).toContainText(/230.*complete/s);

    await page.getByRole('button', { name: 'Save or schedule' }).click();
    await page.getByRole('dialog').getByLabel('Label').fill('First week');
    await page.getByRole('button', { name: 'Add report' }).click();

    await page.getByRole('link', { name: 'berlin: weekly' }).click();
    const stored = page.waitForEvent('download');
    await page
      .getByRole('region', { name: 'Stored runs' })
      .getByRole('button', { name: /weekly.*csv/ })
      .click();
    expect(readFileSync(await (await stored).path(), 'utf8')).toContain('/devices/meter,berlin,');
    await page.screenshot({ path: join(outputDir, 'stored.png') });

    await network.topology('stop', 'berlin');
    await page.getByRole('navigation', { name: 'Reports' }).getByRole('link', { name: 'First week' }).click();
    await expect(page.getByText('Node berlin did not answer')).toBeVisible();
  } finally {
    await network.down();
  }
});
