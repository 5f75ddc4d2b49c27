import { button, closeAdded, expect, fill, submit, test } from './fixtures';

test('copy the history of a site', async ({ net, visit }, { outputDir }) => {
  const page = await visit('history');
  await button(page, 'Add history setting').click();
  await button(page, /^History.copy /).click();
  await fill(page, { Label: 'Hamburg', Paths: '/sites/hamburg/devices/**' });
  await submit(page, 'Add history setting');
  await expect(page.getByRole('row').filter({ hasText: '/sites/hamburg/devices/**' })).toContainText('OK');
  await page.screenshot({ path: `${outputDir}/history.png` });
  await net.at('hq', 'remove', '/history/hamburg');
});

test('record rates with fewer digits', async ({ net, visit }, { outputDir }) => {
  const page = await visit('history');
  await button(page, 'Add history setting').click();
  await button(page, /^History.policy /).click();
  await fill(page, { Label: 'Ports', Paths: '/devices/*/ports/**' });
  await page.getByRole('dialog').getByLabel('Round rates', { exact: true }).check();
  await page.screenshot({ path: `${outputDir}/policy.png` });
  await submit(page, 'Add history setting');
  await closeAdded(page);
  expect(await net.at('hq', 'get', '/history/ports:round_rates')).toContain('true');
  await net.at('hq', 'remove', '/history/ports');
});
