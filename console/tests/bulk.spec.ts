import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';
import { join } from 'node:path';
import { BERLIN, button, expect, fill, submit, test } from './fixtures';

test('change a setting and a secret of tagged devices at two sites', async ({ net, visit }, { outputDir }) => {
  const web = ['http', 'url=http://127.0.0.1:1/', 'enabled=false', 'username=u', 'poll_interval=1h'];
  const devices = [
    ['berlin', 'bulk-web', ...web],
    ['berlin', 'bulk-pump', 'simulator'],
    ['hamburg', 'bulk-shop', ...web],
  ];
  for (const [site = '', name, ...rest] of devices) {
    await net.at(site, 'create', `/devices/${name}`, ...rest);
    await net.at(site, 'tags', `/devices/${name}`, 'batch=one');
  }
  await net.at('hamburg', 'set', '/exports/hq:right', 'view');

  const page = await visit('devices?tag=batch%3Done');
  await expect(page.getByRole('status').filter({ hasText: '3 devices' })).toBeVisible();
  await page.getByLabel('Select all').check();
  await button(page, 'Settings…').click();
  await fill(page, { Setting: 'poll_interval', 'Poll interval': '7m' });
  await fill(page, { Setting: 'password' });
  await expect(button(page, 'Preview')).toBeDisabled();
  await fill(page, { Password: 'never-shown' });
  await page.screenshot({ path: join(outputDir, 'values.png') });
  await submit(page, 'Preview');

  const row = (name: string) => page.getByRole('dialog').getByRole('row', { name });
  await expect(row('bulk-web')).toContainText(/Will change.*Poll interval: 1h → 7m/);
  await expect(row('bulk-pump')).toContainText('Skipped');
  await expect(row('bulk-shop')).toContainText('Denied');
  expect(await net.at('berlin', 'get', '/devices/bulk-web:poll_interval')).toMatch(/^1h/);
  await page.screenshot({ path: join(outputDir, 'preview.png') });

  await submit(page, 'Change 1 device');
  await expect(row('bulk-web')).toContainText('Changed');
  await expect(page.getByRole('dialog').getByRole('alert')).toContainText('Not confirmed for 1 device, at hamburg');
  await expect(page.getByRole('dialog')).not.toContainText('never-shown');
  await page.screenshot({ path: join(outputDir, 'outcome.png') });
  expect(await net.at('berlin', 'export', '/devices/bulk-web')).toMatch(/poll_interval: 7m/);
  expect(await net.at('berlin', 'export', '/devices/bulk-web')).toMatch(/password: \{secret/);

  await net.at('hamburg', 'set', '/exports/hq:right', 'configure');
  for (const [site = '', name] of devices) await net.at(site, 'remove', `/devices/${name}`);
});

test('importing a list again updates it, after a preview', async ({ net, visit }, { outputDir }) => {
  const page = await visit(`devices?site=${BERLIN}`);
  const upload = async (...rows: string[]) => {
    const buffer = Buffer.from(['Name,Kind,Label,Points,Poll interval', ...rows].join('\n'));
    await page.getByLabel('Spreadsheet').setInputFiles({ name: 'devices.csv', mimeType: 'text/csv', buffer });
  };
  const first = ['again-1,simulator,One,3,60m', 'again-2,simulator,Two,3,1h'];
  await button(page, 'Import').click();
  await upload(...first);
  await submit(page, 'Import 2 devices');
  await expect(page.getByRole('dialog')).toBeHidden();
  await net.at('berlin', 'set', '/devices/again-2:step', '7');

  await button(page, 'Import').click();
  const dialog = page.getByRole('dialog');
  await upload(...first);
  await expect(dialog.getByRole('status')).toContainText('0 new, 0 to update, 2 unchanged');
  await expect(dialog.getByRole('button', { name: 'Import', exact: true })).toBeDisabled();
  await upload('again-1,plant,One,,');
  await expect(dialog.getByRole('table', { name: 'Problems' })).toContainText(/2.* is of the kind simulator/);

  await upload('again-1,simulator,One,3,1h', 'again-2,simulator,Second,5,', 'again-3,simulator,Three,3,1h');
  await expect(dialog.getByRole('table', { name: 'Updates' })).toContainText('Label: Two → Second, Points: 3 → 5');
  await page.screenshot({ path: join(outputDir, 'update.png') });
  await submit(page, 'Add 1 and update 1 device');
  await expect(dialog).toBeHidden();
  const exported = await net.at('berlin', 'export', '/devices/again-2');
  for (const line of ['label: Second', 'points: 5', 'poll_interval: 1h', 'step: 7']) expect(exported).toContain(line);
  for (const n of [1, 2, 3]) await net.at('berlin', 'remove', `/devices/again-${n}`);
});

test('discover on a given port', async ({ visit }, { outputDir }) => {
  const server = createServer((socket) => socket.destroy()).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  try {
    const page = await visit(`devices?site=${BERLIN}`);
    await button(page, 'Scan').click();
    await submit(page, 'BACnet or one kind…');
    await page.getByRole('dialog').getByLabel('Addresses').fill('127.0.0.1');
    await fill(page, { Kinds: 'tcp', Port: String(port) });
    await page.screenshot({ path: join(outputDir, 'port.png') });
    await submit(page, 'Scan');
    await expect(page.getByRole('dialog').getByRole('table')).toContainText(`127.0.0.1:${port}`);
  } finally {
    server.close();
  }
});
