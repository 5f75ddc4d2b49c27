import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { BERLIN, button, expect, fill, go, submit, test } from './fixtures';
import { program } from './network';

const METRICS = `node_exporter_build_info{version="1.8.0"} 1
node_uname_info{nodename="added-host"} 1
node_memory_MemTotal_bytes 8e9
node_memory_MemAvailable_bytes 6e9
`;

test('add a website, a Linux host and a switch by their addresses', async ({ net, visit }, { outputDir }) => {
  const server = createServer((request, response) => response.end(request.url === '/metrics' ? METRICS : '<p>Shop'));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const host = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  const file = join(net.home, 'added.yaml');
  const agents = spawn(program, ['topology', 'site', file, '--switches', '1', '--port', '0'], { stdio: 'ignore' });
  try {
    await expect.poll(() => existsSync(file)).toBe(true);
    const agent = /core-1:.*?(127\.[\d.]+:\d+)/.exec(readFileSync(file, 'utf8'))?.[1] ?? '';
    const page = await visit(`devices?site=${BERLIN}`);
    const dialog = page.getByRole('dialog');
    for (const [address, name, found] of [
      [`http://${host}/shop`, '127.0.0.1', /Website.*Checks: availability/s],
      [host, 'added-host', /Linux host.*Profile node-exporter.*memory/s],
      [agent, 'core-1', /SNMP device.*Profile .*port-down/s],
    ] as const) {
      await go(page, `devices?site=${BERLIN}`);
      await button(page, 'Add device').click();
      await fill(page, { Address: address });
      await page.screenshot({ path: join(outputDir, 'address.png') });
      await submit(page, 'Detect');
      await expect(dialog.getByRole('radiogroup')).toContainText(found);
      await page.screenshot({ path: join(outputDir, `${name}.png`) });
      await submit(page, 'Add device');
      await expect(dialog).toBeHidden();
      await expect.poll(() => net.at('berlin', 'get', `/devices/${name}:state`)).toMatch(/^ok/);
    }

    const add = (...more: string[]) => net.at('hq', 'add', host, '--at', `${BERLIN}/devices`, ...more);
    await expect(add()).rejects.toThrow(`${BERLIN}/devices/added-host monitors it already`);
    expect(await add('--name', 'added-dry', '--dry-run')).toMatch(/would add.*profile +node-exporter/s);
    await add('--kind', 'tcp', '--name', 'added-port');
    const listed = await net.at('hq', 'devices', 'added');
    expect(listed).toMatch(/added-port .* tcp /);
    expect(listed).not.toContain('added-dry');
    for (const name of ['127.0.0.1', 'added-host', 'added-port', 'core-1'])
      await net.at('berlin', 'remove', `/devices/${name}`, '--below');

    await go(page, 'devices');
    await button(page, 'Add device').click();
    await fill(page, { Address: `https://${host}/` });
    await submit(page, 'Detect');
    await expect(dialog).toContainText('Nothing answers there');
    await page.screenshot({ path: join(outputDir, 'nothing.png') });
    await button(page, /^HTTP /).click();
    await expect(dialog.getByLabel('URL', { exact: true })).toHaveValue(`https://${host}/`);
  } finally {
    agents.kill();
    server.close();
  }
});

test('import with folders and tags, copy, import the export, and remove', async ({ net, visit }, { outputDir }) => {
  const page = await visit('devices');
  const dialog = page.getByRole('dialog');
  const upload = async (...rows: string[]) => {
    await go(page, `devices?site=${BERLIN}`);
    await button(page, 'Import').click();
    const buffer = Buffer.from(rows.join('\n'));
    await page.getByLabel('Spreadsheet').setInputFiles({ name: 'devices.csv', mimeType: 'text/csv', buffer });
  };
  const list = [
    'Hostname,Kind,Folder,Tags,Enabled',
    'listed-a.invalid,ping,Hall 1,"env=prod, floor=2",false',
    'listed-b.invalid,snmp,,,false',
  ];
  await upload(...list);
  await submit(page, 'Import 2 devices');
  await expect(dialog).toBeHidden();
  const exported = await net.at('berlin', 'export', '/devices/hall-1');
  for (const text of ['host: listed-a.invalid', 'env: prod', 'floor:']) expect(exported).toContain(text);

  await net.at('hq', 'move', `${BERLIN}/devices/listed-b.invalid`, `${BERLIN}/devices/hall-1/listed-b.invalid`);
  await upload(...list);
  await expect(dialog.getByRole('status')).toContainText('0 new, 0 to update, 2 unchanged');
  await submit(page, 'Cancel');

  await net.at('hq', 'create', '/devices/listed-web', 'http', 'url=https://shop.invalid/cart', 'enabled=false');
  await go(page, 'devices?context=/devices/listed-web');
  await expect(button(page, 'Test')).toBeVisible();
  await button(page, 'Actions').click();
  await button(page, 'Copy device…').click();
  await submit(page, 'Add device');
  await expect(dialog).toBeHidden();
  expect(await net.at('hq', 'get', '/devices/listed-web-copy:url')).toContain('https://shop.invalid/cart');

  await go(page, 'devices?q=listed-');
  await expect(page.getByText('4 devices', { exact: true })).toBeVisible();
  const [download] = await Promise.all([page.waitForEvent('download'), button(page, 'Export').click()]);
  const sheet = readFileSync(await download.path(), 'utf8');
  await upload(sheet.replace('floor=2', 'floor=3').replace('listed-web copy', 'Till'));
  await expect(dialog.getByRole('status')).toContainText('0 new, 2 to update, 2 unchanged');
  await submit(page, 'Update 2 devices');
  await expect(dialog).toBeHidden();
  expect(await net.at('hq', 'devices', 'listed-', '--csv')).toMatch(/Till.*floor=3/s);

  await go(page, 'devices?q=listed-');
  await page.getByLabel('Select all').check();
  await button(page, 'Remove…').click();
  await page.screenshot({ path: join(outputDir, 'remove.png') });
  await submit(page, 'Remove 4 devices');
  await expect(page.getByText('No devices match')).toBeVisible();
});

test('folders can be chosen, and the engineer of a site adds devices there', async ({ net, visit }) => {
  await net.at('hq', 'create', '/devices/annex/pump', 'simulator');
  const page = await visit('reports?type=availability');
  const dialog = page.getByRole('dialog');
  await page.getByText(/more settings$/).click();
  await button(page, 'Choose…').first().click();
  await dialog.getByLabel(/annex\s+folder/).check();
  await submit(page, 'Choose');
  await expect(page.getByLabel('Paths', { exact: true })).toHaveValue('/devices/annex/**');

  await go(page, 'users');
  await button(page, 'Add user').click();
  await fill(page, { 'User name': 'site-engineer', Where: '/devices/annex' });
  await fill(page, { Where: BERLIN });
  await dialog.getByRole('radio', { name: /^Engineer/ }).check();
  await submit(page, 'Add user');
  const password = await page.getByTestId('password').innerText();
  await submit(page, 'Done');
  await net.at('hq', 'remove', '/devices/annex/pump', '--below');

  await button(page, /^Account of/).click();
  await button(page, 'Sign out').click();
  await page.getByLabel('User name').fill('site-engineer');
  await page.getByLabel('Password').fill(password);
  await button(page, 'Sign in').click();
  await expect(button(page, 'Account of site-engineer')).toBeVisible();
  await go(page, 'devices');
  await button(page, 'Add device').click();
  await expect(dialog.getByLabel('At node')).toHaveValue(BERLIN);
});
