// A device changes its site, and a site ends.
import { button, expect, fill, submit, test as shared } from './fixtures';

// An extended test gets a worker and a network of its own, so the other stories keep their sites.
const test = shared.extend<object, { alone: boolean }>({ alone: [true, { scope: 'worker', auto: true }] });

test('hand a device over to another site, with its secret', async ({ net, visit }, { outputDir }) => {
  const web = '/sites/hamburg/devices/handed';
  await net.at(
    'hq',
    'create',
    web,
    'http',
    'url=http://127.0.0.1:1/',
    'username=monitor',
    'password=old',
    '--label',
    'Gate camera',
  );
  await net.at('hq', 'create', '/sites/hamburg/alerts/handed', 'alert', 'watch=/devices/handed:polls', 'when=false');
  await net.at('hq', 'create', '/searches/handed', 'search', `path=${web}`);
  const page = await visit(`tree?path=${web}`);
  await button(page, /^Actions/).click();
  await button(page, 'Hand over to another site…').click();
  await fill(page, { 'To the site': '/regions/north' });
  const report = page.getByRole('list', { name: 'What refers to it' });
  await expect(report).toContainText('goes to north with the device');
  await expect(report).toContainText('becomes /regions/north/devices/handed');
  await expect(button(page, 'Hand over')).toBeDisabled();
  await expect(page.locator('dialog input[type=password]')).toHaveCount(1);
  await fill(page, { password: 's3cret' });
  await page.screenshot({ path: `${outputDir}/handover.png` });
  await submit(page, 'Hand over');

  await expect(page).toHaveURL(/north\/devices\/handed/);
  await expect(page.getByRole('heading', { name: 'Gate camera' })).toBeVisible();
  expect(await net.at('north', 'export', '/devices/handed')).toMatch(/password:.*secret/);
  expect(await net.at('hamburg', 'ls', '/devices')).not.toContain('handed');
  for (const path of ['/searches/handed', '/regions/north/alerts/handed', '/regions/north/devices/handed'])
    await net.at('hq', 'remove', path);
});

test('retire a site after seeing what goes', async ({ net, visit }, { outputDir }) => {
  await net.at('hq', 'create', '/searches/hamburg', 'search', 'path=/sites/hamburg');
  const page = await visit('tree?path=/sites/hamburg');
  await button(page, /^Actions/).click();
  await button(page, 'Retire site…').click();
  await expect(page.getByRole('region', { name: 'What goes' })).toContainText('/links/hamburg');
  await expect(page.getByRole('region', { name: 'Settings that still name it' })).toContainText('/searches/hamburg');
  await page.screenshot({ path: `${outputDir}/retire.png` });
  await submit(page, 'Retire');
  await expect(page.getByText('Retired hamburg')).toBeVisible();
  expect(await net.at('hq', 'links')).not.toContain('hamburg');
});
