// Running a network without the command line.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';
import { BERLIN, button, expect, fill, go, submit, test } from './fixtures';
import { runProbeCommand } from './probe-command';

test('add a probe and watch it arrive', { tag: '@gate' }, async ({ net, visit }) => {
  const page = await visit('network');
  await button(page, 'Add a probe').click();
  await fill(page, { Name: 'bremen' });
  await submit(page, 'Create invitation');
  const args = await runProbeCommand(page, net, 'bremen');
  expect(args.join(' ')).toBe('setup - --name bremen --right configure --secrets');
  await expect(page.getByText(/contexts mounted at \/sites\/bremen/)).toBeVisible();

  await button(page, 'Add a device there').click();
  await button(page, /^Host /).click();
  await fill(page, { Label: 'Gateway' });
  await submit(page, 'Add device');
  await expect(page.getByRole('rowheader', { name: 'Memory total' })).toBeVisible();
  expect(await net.at('bremen', 'ls', '/devices')).toContain('Gateway');
});

test('import devices two tiers down, after their owner has checked them', async ({ net, visit }) => {
  const page = await visit(`devices?site=${BERLIN}`);
  const upload = (points: string) => {
    const buffer = Buffer.from(`\uFEFFName;Type;Points\r\nPumpe Süd;simulator;3\r\nfan-2;simulator;${points}\r\n`);
    return page.getByLabel('Spreadsheet').setInputFiles({ name: 'devices.csv', mimeType: 'text/csv', buffer });
  };
  await button(page, 'Import').click();
  await upload('many');
  await expect(page.getByRole('table', { name: 'Problems' })).toContainText(/3.*many/);
  expect(await net.at('berlin', 'ls', '/devices')).not.toContain('pumpe-sud');

  await upload('4');
  await expect(page.getByRole('cell', { name: '4', exact: true })).toBeVisible();
  await submit(page, 'Import 2 devices');
  await expect(page.getByRole('row', { name: /Pumpe Süd/ })).toBeVisible();
  expect(await net.at('berlin', 'get', '/devices/fan-2:points')).toMatch(/^4 /);
});

async function mailServer() {
  const probe = createServer().listen(0, '127.0.0.1');
  await once(probe, 'listening');
  const address = `127.0.0.1:${(probe.address() as AddressInfo).port}`;
  await once(probe.close(), 'close');
  const server = spawn('/usr/bin/python3', ['-u', '-m', 'aiosmtpd', '-n', '-d', '-l', address]);
  let printed = '';
  for (const stream of [server.stdout, server.stderr]) stream.on('data', (text) => (printed += text));
  await expect.poll(() => printed).toContain('listening');
  return { address, printed: () => printed, stop: () => server.kill() };
}

test('define an alert and get it by mail', async ({ net, visit }) => {
  const mail = await mailServer();
  try {
    await net.at('hq', 'create', '/devices/tank', 'simulator');
    const page = await visit('channels');
    await button(page, 'Add channel').click();
    await button(page, /^Email /).click();
    await fill(page, {
      Label: 'On call',
      Server: mail.address,
      TLS: 'none',
      From: 'hq@example.org',
      To: 'ops@example.org',
    });
    await submit(page, 'Test');
    await expect(page.getByRole('dialog')).toContainText('The test was accepted');
    expect(mail.printed()).toContain('ops@example.org');
    expect(await net.at('hq', 'ls', '/channels')).not.toContain('test-');
    await submit(page, 'Add channel');
    await expect(page.getByRole('dialog')).toHaveCount(0);

    await go(page, 'routes');
    await button(page, 'Add route').click();
    await page.getByText(/more settings/).click();
    await fill(page, { Label: 'Tanks', Channel: '/channels/on-call', Paths: '/devices/tank', 'Group wait': '1s' });
    await submit(page, 'Add route');
    await expect(page.getByRole('dialog')).toHaveCount(0);

    await go(page, 'tree?path=/devices/tank');
    await button(page, 'Define an alert on Setpoint').click();
    await button(page, 'Advanced…').click();
    await fill(page, { Label: 'Tank full', When: 'value >', Message: 'The tank overflows' });
    await submit(page, 'Add alert definition');
    await expect(page.getByLabel('When', { exact: true })).toHaveAttribute('aria-invalid', 'true');
    await fill(page, { When: 'value > 10' });
    await submit(page, 'Add alert definition');
    await expect(page.getByRole('dialog')).toHaveCount(0);

    await go(page, 'tree?path=/devices/tank');
    await button(page, 'Write Setpoint').click();
    await expect(page.getByRole('dialog')).toContainText('Runs at hq');
    await fill(page, { Setpoint: '11' });
    await submit(page, 'Write');
    await expect.poll(mail.printed, { timeout: 60_000 }).toContain('The tank overflows');
  } finally {
    mail.stop();
  }
});

test('add a colleague, who changes their password', async ({ visit }) => {
  const page = await visit('users');
  const signIn = async (password: string) => {
    await button(page, /^Account of/).click();
    await button(page, 'Sign out').click();
    await page.getByLabel('User name').fill('carol');
    await page.getByLabel('Password').fill(password);
    await button(page, 'Sign in').click();
    await expect(button(page, 'Account of carol')).toBeVisible();
  };
  await button(page, 'Add user').click();
  await fill(page, { 'User name': 'carol' });
  await submit(page, 'Add user');
  const first = await page.getByTestId('password').innerText();
  await submit(page, 'Done');

  await signIn(first);
  await expect(
    page.getByRole('navigation', { name: 'Views', exact: true }).getByRole('link', { name: 'Settings' }),
  ).toHaveCount(0);
  await button(page, 'Account of carol').click();
  await button(page, 'Change password…').click();
  await fill(page, {
    'Current password': first,
    'New password': 'a longer phrase',
    'Repeat new password': 'a longer phrase',
  });
  await submit(page, 'Change password');
  await expect(page.getByText('Password changed')).toBeVisible();
  await signIn('a longer phrase');
});

test('two users edit one setting', async ({ net, visit }) => {
  await net.at('hq', 'create', '/devices/shared', 'simulator');
  const view = 'tree?path=/devices/shared&tab=settings';
  const [first, second] = [await visit(view), await visit(view, 'alice')];
  for (const page of [first, second]) await page.getByText(/more settings$/).click();
  await first.getByLabel('Step', { exact: true }).fill('2');
  await second.getByLabel('Step', { exact: true }).fill('3');
  await button(first, 'Save').click();

  await expect(second.getByRole('alert')).toContainText('Step is now 2');
  expect(await net.at('hq', 'get', '/devices/shared:step')).toMatch(/^2 /);
  await button(second, 'Overwrite').click();
  await expect(first.getByLabel('Step', { exact: true })).toHaveValue('3');
});

test('test a remote device, then rename, place and remove it', async ({ net, visit }) => {
  await net.at('berlin', 'create', '/devices/old', 'simulator');
  const page = await visit(`tree?path=${BERLIN}/devices/old`);
  await button(page, 'Test').click();
  await expect(page.getByRole('dialog')).toContainText('Done at berlin');
  await submit(page, 'Done');

  await button(page, 'Actions').click();
  await button(page, 'Rename or move…').click();
  const dialog = page.getByRole('dialog');
  await dialog.getByRole('textbox', { name: /^Label/ }).fill('Buoy');
  await dialog.getByRole('textbox', { name: /^Path/ }).fill(`${BERLIN}/devices/buoy`);
  await dialog.getByRole('textbox', { name: /^Position/ }).fill('52.52, 13.40');
  await submit(page, 'Save');
  await expect(page).toHaveURL(/devices\/buoy/);

  await go(page, 'situation?show=map');
  await page.getByRole('link', { name: 'Buoy' }).click();
  await button(page, 'Actions').click();
  await button(page, 'Remove…').click();
  await submit(page, 'Remove');
  await expect(page.getByText('Removed Buoy')).toBeVisible();
  expect(await net.at('berlin', 'ls', '/devices')).not.toMatch(/buoy|^old/m);
});

test('withdraw an invitation, explain a link, and list certificates', async ({ net, visit }) => {
  await net.at('hq', 'invite', 'kiel', '--as', 'consumer', '--mount', '/sites/kiel');
  const page = await visit('invitations');
  await page.getByRole('row', { name: /kiel/ }).getByRole('button', { name: 'Withdraw' }).click();
  await expect(button(page, 'Withdraw')).toHaveCount(0);

  await go(page, 'links?context=/links/hamburg');
  await button(page, 'Explain').click();
  await expect(page.getByRole('region', { name: 'Checks' })).toBeVisible();
  await submit(page, 'Done');
  await go(page, 'certificates');
  await expect(page.getByRole('row', { name: /^hq OK/ })).toBeVisible();
});

test('move a site after a preview', async ({ net, visit }, { outputDir }) => {
  await net.at('hq', 'create', '/searches/hamburg', 'search', 'path=/sites/hamburg');
  await net.at('hq', 'create', '/history/all-sites', 'history-copy', 'paths=/sites/**');
  const page = await visit('tree?path=/sites/hamburg');
  await button(page, /^Actions/).click();
  await button(page, 'Move site…').click();
  await page.getByRole('textbox', { name: /^Path/ }).fill('/coast/hamburg');
  const report = page.getByRole('list', { name: 'What refers to it' });
  await expect(report).toContainText('/sites/hamburg becomes /coast/hamburg');
  await expect(report).toContainText('/sites/** will no longer select it');
  await page.screenshot({ path: `${outputDir}/move.png` });
  await submit(page, 'Move');
  await expect(page).toHaveURL(/coast\/hamburg/);
  expect(await net.at('hq', 'get', '/searches/hamburg:path')).toContain('/coast/hamburg');

  await net.at('hq', 'move', '/coast/hamburg', '/sites/hamburg');
  for (const path of ['/searches/hamburg', '/history/all-sites']) await net.at('hq', 'remove', path);
});
