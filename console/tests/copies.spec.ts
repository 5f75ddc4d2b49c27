import { button, expect, fill, submit, test } from './fixtures';

test('copy the history of a site', async ({ net, visit }, { outputDir }) => {
  const page = await visit('admin?section=history');
  await button(page, 'Add history setting').click();
  await button(page, /^History.copy /).click();
  await fill(page, { Label: 'Hamburg', Paths: '/sites/hamburg/devices/**' });
  await submit(page, 'Add history setting');
  await expect(page.getByRole('row').filter({ hasText: '/sites/hamburg/devices/**' })).toContainText('OK');
  await page.screenshot({ path: `${outputDir}/history.png` });
  await net.at('hq', 'remove', '/history/hamburg');
});
