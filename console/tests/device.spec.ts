// The pages of the demo office's equipment, a meter and a switch with 500 ports, seen from the tier above.
import { expect, type Page, type Request } from '@playwright/test';
import axe from 'axe-core';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, writeFileSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { join } from 'node:path';
import { button, go } from './fixtures';
import { Network, program } from './network';
import { test } from './story';

const TOPOLOGY = `
network: equipment
nodes:
  hq: {}
  paris: {}
links:
  - {provider: paris, consumer: hq, dials: provider, export: {paths: ["/**"], right: configure}, mount: /regions/western-europe/sites/paris}
`;
const DEVICES = '/regions/western-europe/sites/paris/devices';
const patiently = expect.configure({ timeout: 120_000 });

/** ifAdminStatus, ifOperStatus and the name of that state, for the first ports. All others are up. */
const STATES = [
  [1, 1, 'Up'],
  [1, 2, 'Unused'],
  [2, 2, 'Disabled'],
  [3, 3, 'Testing'],
  [1, 4, 'Unknown'],
  [1, 5, 'Dormant'],
  [1, 6, 'Not present'],
  [1, 7, 'Lower layer down'],
] as const;

/** A stack of ten switches with 50 ports each. */
function stack(): string {
  const column = (oid: string, type: number, value: (i: number) => string | number) =>
    Array.from({ length: 500 }, (_, i) => `1.3.6.1.2.1.${oid}.${i + 1}|${type}|${value(i)}`);
  return [
    '1.3.6.1.2.1.1.2.0|6|1.3.6.1.4.1.32473.1',
    '1.3.6.1.2.1.1.3.0|67|9000000',
    ...column('2.2.1.2', 4, (i) => `Gi${Math.floor(i / 50) + 1}/0/${(i % 50) + 1}`),
    ...column('2.2.1.3', 2, () => 6),
    ...column('2.2.1.5', 66, (i) => (i === 449 ? 1e7 : 1e9)),
    ...column('2.2.1.7', 2, (i) => STATES[i]?.[0] ?? 1),
    ...column('2.2.1.8', 2, (i) => STATES[i]?.[1] ?? 1),
    ...column('31.1.1.1.18', 4, (i) =>
      i === 0 ? '東京第二データセンター三階ラック十二の監視カメラ用アップリンク' : `desk ${i + 1}`,
    ),
    '1.3.6.1.2.1.99.1.1.1.1.1|2|4',
    '1.3.6.1.2.1.99.1.1.1.2.1|2|8',
    '1.3.6.1.2.1.99.1.1.1.3.1|2|0',
    '1.3.6.1.2.1.99.1.1.1.4.1|2|3300',
    '',
  ].join('\n');
}

/** A Modbus meter whose every pair of registers holds 230. */
const meter = createServer((socket) =>
  socket
    .on('error', () => {})
    .on('data', (request: Buffer) => {
      const bytes = 2 * request.readUInt16BE(10);
      const head = Buffer.from([...request.subarray(0, 8), bytes]);
      head.writeUInt16BE(3 + bytes, 4);
      socket.write(Buffer.concat([head, Buffer.alloc(bytes, '43660000', 'hex')]));
    }),
);

/** Runs axe-core and takes a picture. */
async function inspect(page: Page, name: string, colorScheme: 'light' | 'dark' = 'light', width = 1440) {
  await page.setViewportSize({ width, height: 900 });
  await page.emulateMedia({ colorScheme, reducedMotion: 'reduce' });
  await page.screenshot({ path: test.info().outputPath(`${name}.png`) });
  await page.evaluate(axe.source);
  const { violations } = await page.evaluate(() => (globalThis as unknown as { axe: typeof axe }).axe.run());
  const found = violations.map((v) => `${v.id}: ${v.nodes[0]?.html} ${v.nodes[0]?.failureSummary}`);
  expect.soft(found, name).toEqual([]);
  await page.setViewportSize({ width: 1440, height: 900 });
}

test('read the pages of a switch, a UPS, a server, a printer and a meter', async ({ browser }) => {
  test.setTimeout(900_000);
  const net = await Network.up(TOPOLOGY);
  const [settings, faults] = [join(net.home, 'site.yaml'), join(net.home, 'faults.txt')];
  const recording = join(net.home, 'stack.snmprec');
  writeFileSync(recording, stack());
  const office = ['--switches', '3', '--port', '0', '--faults', faults, '--recording', recording];
  const agents = spawn(program, ['topology', 'site', settings, ...office], { stdio: 'ignore' });
  try {
    await once(meter.listen(0, '127.0.0.1'), 'listening');
    const address = `address=127.0.0.1:${(meter.address() as AddressInfo).port}`;
    await net.at('paris', 'create', '/devices/meter', 'modbus', address, 'profile=power-meter');
    await patiently.poll(() => existsSync(settings)).toBe(true);
    await net.at('paris', 'apply', settings);
    for (const name of ['access-001', 'ups-01']) await net.at('paris', 'set', `/devices/${name}:poll_interval`, '2s');

    const page = await net.signIn(browser, 'hq');
    const detail = page.getByRole('region', { name: 'Selected context' });
    const tab = (name: string) => detail.getByLabel('Parts of the context').getByRole('link', { name }).click();
    const tiles = page.getByRole('list', { name: 'Main values' }).getByRole('listitem');
    const tile = (title: string) => tiles.filter({ has: button(page, `${title}: chart`) });
    const table = (name: string) => page.getByRole('table', { name, exact: true }).locator('tbody tr');
    const port = (name: string) => table('Ports').filter({ has: page.getByRole('link', { name, exact: true }) });
    const strip = page.getByRole('group', { name: 'All ports' });

    await test.step('ports show their traffic and their neighbour', async () => {
      await go(page, `tree?path=${DEVICES}/access-001`);
      await patiently(tile('Fans')).toContainText(/(\d) of \1 OK/);
      await patiently(detail.locator('.identity')).toHaveText(/paris.*127\.\d.*up \d/s);
      await tab('Ports');
      await patiently(port('Gi1/0/1')).toContainText(/Up.*1 Gbit\/s.*bit\/s.*bit\/s/s);
      await patiently(table('Ports').getByRole('link', { name: 'core-1' }).first()).toBeVisible();
      writeFileSync(faults, 'access-001 fan\naccess-001 port-down\nups-01 on-battery\n');
    });

    await test.step('no port is drawn as unknown while its state is on the way', async () => {
      await go(page, 'network');
      let release = () => {};
      const released = new Promise<void>((resolve) => (release = resolve));
      const forStates = (request: Request) => Boolean(request.postData()?.includes('oper_status'));
      await page.route('**/console/live/*', async (route) => {
        if (forStates(route.request())) await released;
        await route.continue();
      });
      const watching = page.waitForRequest(forStates);
      await go(page, `tree?path=${DEVICES}/access-001&tab=ports`);
      await watching;
      await expect(detail.getByLabel('Loading')).toBeAttached();
      await expect(strip).toHaveCount(0);
      release();
      await page.unrouteAll({ behavior: 'wait' });
      await patiently(strip.getByLabel('Gi1/0/2: Up')).toBeVisible();
    });

    await test.step('500 ports, with each state by its name', async () => {
      await go(page, `tree?path=${DEVICES}/recording-1&tab=ports`);
      await patiently(strip.getByRole('link')).toHaveCount(500);
      await patiently(strip.getByLabel('Gi10/0/50: Up')).toBeAttached();
      for (const [i, [, , state]] of STATES.entries())
        await patiently(table('Ports').nth(i).getByRole('cell').nth(1)).toHaveText(state);
      await expect(table('Ports').nth(9).getByRole('rowheader').getByRole('link')).toHaveText('Gi1/0/10');
      await page.screenshot({ path: test.info().outputPath('stack.png') });
      await button(page, 'Speed').click();
      await patiently(table('Ports').first()).toContainText(/Gi9\/0\/50.*10 Mbit\/s/s);
      await page.getByLabel('Filter ports').fill('dormant');
      await expect(table('Ports')).toHaveText([/Gi1\/0\/6/]);
      await go(page, `tree?path=${DEVICES}/recording-1/interfaces`);
      await patiently(port('Gi1/0/3')).toContainText('Disabled');
    });

    await test.step('a sensor has the unit of its kind', async () => {
      await go(page, `tree?path=${DEVICES}/recording-1`);
      await patiently(table('Sensors').first()).toContainText(/3\.30? V/);
    });

    await test.step('a device is not OK while a check waits for its delay', async () => {
      const check = ['checks', 'set', '/devices/core-1', 'memory'];
      await net.at('paris', ...check, 'warning=0.1', 'critical=0.2', 'delay=1h');
      await go(page, `tree?path=${DEVICES}/core-1`);
      await patiently(detail.locator('header .status').first()).toHaveText('Problem pending');
      await net.at('paris', ...check, 'enabled=false');
      await patiently(detail.locator('header .status').first()).toHaveText('OK');
    });

    await test.step('a meter is laid out by its profile', async () => {
      await go(page, `tree?path=${DEVICES}/meter`);
      await patiently(tile('Energy imported')).toContainText('230 kWh');
      await expect(detail.locator('section', { hasText: 'Between phases' })).toContainText(/L1 to L2\s*230 V/);
      await inspect(page, 'meter');
    });

    await test.step('a printer, a server and a UPS', async () => {
      await go(page, `tree?path=${DEVICES}/printer-1`);
      await patiently(table('Supplies').first()).toContainText('%');
      await page.screenshot({ path: test.info().outputPath('printer.png') });
      await go(page, `tree?path=${DEVICES}/linux-01`);
      await patiently(table('Storage').first()).toContainText('iB');
      await patiently(tile('Memory')).toContainText('%');
      await page.screenshot({ path: test.info().outputPath('server.png') });
      await go(page, `tree?path=${DEVICES}/ups-01`);
      await patiently(tile('Power source').locator('strong')).toHaveText('Battery');
      await page.screenshot({ path: test.info().outputPath('ups.png') });
    });

    await test.step('a device without a layout, as of an older peer, gets the default', async () => {
      await page.evaluate(() => {
        const real = fetch;
        globalThis.fetch = async (url, options) => {
          const response = await real(url, options);
          if (!response.ok || !/v1\/contexts\/.*core-1$/.test(String(url))) return response;
          return Response.json({ ...(await response.json()), layout: undefined });
        };
      });
      await go(page, `tree?path=${DEVICES}/core-1`);
      await patiently(tile('CPU')).toContainText('%');
      await patiently(table('Fans').first()).toContainText('normal');
      await expect(detail.getByRole('columnheader', { name: 'Threshold' })).toBeVisible();
    });

    await test.step('problems come first, and only a port that was up has failed', async () => {
      await go(page, `tree?path=${DEVICES}/access-001`);
      const problems = page.getByRole('list', { name: 'Problems' }).getByRole('listitem');
      await patiently(problems.first()).toContainText('fan fault: Fan 2');
      await patiently(tile('Fans')).toContainText(/1 of \d faulty/);
      await patiently(strip.getByLabel(/Went down/)).toHaveText(['1']);
      await expect(page.getByRole('region', { name: 'Overview' })).not.toContainText('Not supported');
      await inspect(page, 'switch', 'dark');
      await inspect(page, 'switch-phone', 'light', 390);
      await problems.first().getByRole('button', { name: 'Acknowledge' }).click();
      await patiently(problems.first()).toContainText('Acknowledged');
      await tab('Ports');
      await patiently(port('Gi1/0/1')).toContainText(/Down.*was up/s);
      await page.getByLabel('Only ports in use').check();
      await expect(table('Ports').filter({ hasText: 'Unused' })).toHaveCount(0);
      await expect(port('Gi1/0/1')).toBeVisible();
      await inspect(page, 'ports');
    });

    await test.step('a state bar tells down from up', async () => {
      await go(page, `tree?path=${DEVICES}/access-001&tab=ports`);
      await port('Gi1/0/1').getByRole('link', { name: 'Gi1/0/1' }).click();
      await page.getByTitle('Chart the history of oper_status').click();
      const span = (state: string) => page.locator('.band').getByTitle(state, { exact: true });
      await patiently(span('down')).toHaveAttribute('data-tone', 'critical');
      await expect(span('up')).toHaveAttribute('data-tone', 'normal');
      await page.screenshot({ path: test.info().outputPath('states.png') });
      await page.keyboard.press('Escape');
    });

    await test.step('the events of a part name its device, and its recovery is no warning', async () => {
      const latest = page.getByRole('region', { name: 'Latest warnings and errors' });
      writeFileSync(faults, 'access-001 port-down\n');
      await patiently
        .poll(() => net.at('hq', 'events', 'search', '--text', 'normal'))
        .toMatch(/access-001: Fan 2 is normal/);
      await go(page, 'situation');
      await patiently(latest).toContainText('access-001: Fan 2 is critical');
      await expect(latest).not.toContainText('is normal');
      await page.screenshot({ path: test.info().outputPath('situation.png') });
      await go(page, `tree?path=${DEVICES}/access-001`);
    });

    await test.step('what the device does not support is folded away', async () => {
      await tab('Tables');
      await button(page, 'Temperatures').click();
      await patiently(table('Temperatures').first()).toContainText('°C');
      await inspect(page, 'tables');
      await tab('All values');
      const row = page.getByRole('row', { name: /^Supervisor CPU/ });
      await expect(button(page, /does not support/)).toBeVisible();
      await expect(row).toHaveCount(0);
      await button(page, /does not support/).click();
      await expect(row).toContainText('Not supported');
    });

    await test.step('an unreachable site keeps its layout, and nothing looks current', async () => {
      await tab('Ports');
      await patiently(port('Gi1/0/2')).toContainText('Up');
      await net.topology('stop', 'paris');
      await patiently(port('Gi1/0/2')).toContainText(/Stale\s*was up/);
      await patiently(strip.getByLabel(/: Up/)).toHaveCount(0);
      await inspect(page, 'stale', 'dark');
      await go(page, `tree?path=${DEVICES}/meter`);
      await patiently(tile('Energy imported')).toContainText('Stale');
      await expect(detail.locator('section', { hasText: 'Between phases' }).getByLabel('Stale')).toHaveCount(3);
    });
  } finally {
    agents.kill();
    meter.close();
    await net.down();
  }
});
