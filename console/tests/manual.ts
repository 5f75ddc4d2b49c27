// `npx playwright test --project manual`: follows the browser steps of the guides, and saves their pictures in docs/images.
// Forms that name example.com are never tested or saved, so nothing leaves the machine.
import { expect, type Page } from '@playwright/test';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { connect, createServer, type AddressInfo } from 'node:net';
import { resolve } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { office } from './crowd';
import { button, fill, go, submit } from './fixtures';
import { Network, program } from './network';
import { test } from './story';

const root = resolve(import.meta.dirname, '../..');
const BERLIN = '/regions/north/sites/berlin';
const viewport = { width: 1280, height: 800 };

/** Saves the open dialog, or else the whole page, with a palette that keeps the file small. */
async function picture(page: Page, name: string) {
  await page.mouse.move(0, 0);
  await expect(page.getByLabel('Loading')).toHaveCount(0);
  await page.waitForTimeout(1500); // for labels and live values
  const dialog = page.getByRole('dialog');
  const input = await ((await dialog.count()) ? dialog : page).screenshot({ animations: 'disabled' });
  const output = `${root}/docs/images/${name}.png`;
  execFileSync('pngquant', ['--force', '--strip', '--nofs', '--output', output, '-'], { input });
}

/** Opens a view without the panels and toasts of the one before. */
async function open(page: Page, view: string) {
  await go(page, view);
  await page.reload();
}

async function addDevice(page: Page, kind: RegExp, fields: Record<string, string>) {
  await open(page, 'devices');
  await button(page, 'Add device').first().click();
  await button(page, kind).click();
  await fill(page, fields);
}

async function save(page: Page, name: string) {
  await submit(page, name);
  await expect(page.getByRole('dialog')).toHaveCount(0);
}

const SYSLOG = [
  '<189>core-1 link: Interface Gi1/0/12 changed state to up',
  '<38>web-1 sshd: Accepted publickey for deploy from 192.0.2.44',
  '<132>firewall filter: Denied tcp 203.0.113.9 to port 22',
  '<30>dhcp-1 dhcpd: Lease renewed for 192.0.2.117',
  '<3>db-1 kernel: Out of memory: Killed process 4711',
  '<78>web-1 cron: Finished the nightly backup',
];

async function freePort(): Promise<number> {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  await once(server.close(), 'close');
  return port;
}

/** Sends sample messages over half a minute, so that the histogram has several bars. */
async function sendSyslog(port: number) {
  const socket = connect(port, '127.0.0.1');
  for (let i = 0; i < 60; i++) {
    const [, priority, host, program, text] = /(<\d+>)(\S+) (\S+): (.*)/.exec(SYSLOG[i % SYSLOG.length] ?? '') ?? [];
    socket.write(`${priority}1 - ${host} ${program} - - - ${text}\n`);
    await setTimeout(500);
  }
  socket.end();
}

test('a first node', async ({ browser }) => {
  test.setTimeout(600_000);
  const net = await Network.up('network: manual\nnodes: {hq: {}}\n');
  const equipment = await office(net, 'hq', 2);
  try {
    const page = await net.signIn(browser, 'hq', 'admin', { viewport });

    await addDevice(page, /^Host /, { Label: 'This server' });
    await save(page, 'Add device');

    await page.setViewportSize({ ...viewport, height: 1100 }); // long forms would scroll
    await addDevice(page, /^HTTP /, { Label: 'Shop', URL: 'https://shop.example.com/', 'Poll interval': '1m' });
    await picture(page, 'add-website');
    await addDevice(page, /^SQL /, { Label: 'Orders', URL: 'postgres://db.example.com/postgres', User: 'monitor' });
    await picture(page, 'add-database');
    await addDevice(page, /^Push /, { Label: 'Nightly backup', 'Stale after': '25h', 'Offline after': '25h' });
    await picture(page, 'add-cron-job');
    await save(page, 'Add device');

    await open(page, 'situation');
    await page.getByRole('navigation', { name: 'Views', exact: true }).waitFor();
    await page.keyboard.press('Control+k');
    await page.keyboard.type('mail');
    await page.getByRole('dialog').getByRole('option').first().click();
    await fill(page, {
      Label: 'Mail',
      Server: 'mail.example.com:587',
      From: 'banyan@example.com',
      To: 'ops@example.com',
    });
    await picture(page, 'add-channel');

    await open(page, 'users');
    await button(page, 'Add user').first().click();
    await fill(page, { 'Full name': 'Alice' });
    await picture(page, 'add-user');
    await submit(page, 'Add user');
    await save(page, 'Done');

    await open(page, 'network');
    await button(page, 'Add a probe').first().click();
    await fill(page, { Name: 'Berlin' });
    await picture(page, 'add-probe');
    await page.setViewportSize(viewport);

    // The only route is disabled, so nothing is sent.
    const mail = ['server=127.0.0.1:2525', 'tls=none', 'from=banyan@example.com', 'personal=true'];
    await net.at('hq', 'create', '/channels/mail', 'email', ...mail);
    await net.at('hq', 'users', 'add', 'bob', '--right', 'operate', '--pattern', '/**');
    for (const user of ['alice', 'bob'])
      await net.at('hq', 'oncall', 'contact', '--of', user, `email=${user}@example.com`);
    await open(page, 'oncall');
    await button(page, 'Add rota').click();
    await fill(page, { Label: 'Ops', 'Add a user': 'alice' });
    await fill(page, { 'Add a user': 'bob' });
    await page
      .getByRole('dialog')
      .getByLabel(/warnings and worse/)
      .uncheck();
    await save(page, 'Save');
    await open(page, 'oncall');
    await picture(page, 'on-call');

    await open(page, 'routes');
    await button(page, 'Add route').first().click();
    await page.getByText(/more settings/).click();
    await fill(page, {
      Label: 'On call',
      Channel: '/rotas/ops',
      Fallback: '/channels/mail',
    });
    await page.getByRole('dialog').getByLabel('Enabled').uncheck();
    await save(page, 'Add route');

    const port = await freePort();
    await addDevice(page, /^Syslog /, { Label: 'Syslog' });
    await page.getByText(/more settings/).click();
    await fill(page, { TCP: `127.0.0.1:${port}` });
    await save(page, 'Add device');
    await expect.poll(() => net.at('hq', 'get', '/devices/syslog:state')).toMatch(/^ok/);
    await sendSyslog(port);
    await open(page, 'events?last=5m&q=name:message');
    await picture(page, 'events');

    await open(page, 'reports?type=availability');
    await page.getByLabel('Period').fill('7d');
    await button(page, 'Run').click();
    await picture(page, 'uptime-report');
    await button(page, 'Save or schedule').click();
    await fill(page, { Label: 'Monthly SLA', Channel: '/channels/mail' });
    await save(page, 'Add report');

    await open(page, 'backup');
    await picture(page, 'backup');

    for (const [name, device] of Object.entries({
      'first-device': 'this-server',
      server: 'linux-01',
      switch: 'access-001',
    })) {
      await net.at('hq', 'call', `/devices/${device}:poll_now`);
      // The rest of a host's page names the machine on which the picture is taken.
      await page.setViewportSize({ ...viewport, height: name === 'first-device' ? 630 : viewport.height });
      await open(page, `tree?path=/devices/${device}`);
      await picture(page, name);
    }
  } finally {
    equipment.stop();
    await net.down();
  }
});

test('the demo', async ({ browser }) => {
  test.setTimeout(600_000);
  const city = new Network();
  const demo = spawn(program, ['demo', '--dir', city.dir, '--every', '10m'], { stdio: ['ignore', 'pipe', 'inherit'] });
  const ended = once(demo, 'exit');
  try {
    await Promise.race([once(demo.stdout.resume(), 'data'), ended]);
    const page = await city.signIn(browser, 'hq', 'admin', { viewport: { width: 1440, height: 900 } });
    await open(page, 'dashboards');
    await page.getByRole('link', { name: /Air handler/ }).click();
    await page.waitForTimeout(60_000); // for its charts, and for the first backups
    await picture(page, 'air-handler');

    const faults = { berlin: ['pump-1', 'door'], hamburg: ['feeder-b'], lisbon: ['chiller-2'] };
    for (const [node, devices] of Object.entries(faults)) {
      for (const device of devices) await city.at(node, 'call', `/devices/${device}:fault`, 'for=1h');
    }
    await city.at('lisbon', 'call', '/devices/meter:disconnect', 'for=1h');
    const alerts = async () => (await city.at('hq', 'alerts', '--json')).split('\n').length;
    await expect.poll(alerts, { timeout: 120_000, intervals: [2000] }).toBeGreaterThan(6);
    await open(page, 'situation');
    await picture(page, 'situation');

    const pumps = [1, 2, 3].map((n) => `${BERLIN}/devices/pump-${n}:bearing_temperature`).join('+');
    for (const [name, view] of Object.entries({
      dashboard: 'dashboards?path=/dashboards/city',
      'site-plan': `dashboards?path=${BERLIN}/dashboards/waterworks`,
      mimic: `dashboards?path=${BERLIN}/dashboards/station`,
      explore: `explore?last=1d&v=${pumps}`,
      tree: `tree?path=${BERLIN}/devices/pump-1`,
    })) {
      await open(page, view);
      await picture(page, name);
    }
    await open(page, 'incidents');
    await page
      .getByRole('main')
      .getByRole('link', { name: /bearing/ })
      .first()
      .click();
    await button(page, 'Acknowledge').first().click();
    await page.getByRole('checkbox').first().click();
    await picture(page, 'incident');
  } finally {
    demo.kill();
    await ended;
    await city.down();
  }
});
