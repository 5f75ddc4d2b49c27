// The Devices view at hq, over an office with a recorded switch, and a depot that stops answering.
import { expect, type Page } from '@playwright/test';
import axe from 'axe-core';
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { button, submit } from './fixtures';
import { Network, program } from './network';
import { test } from './story';

const LONG = 'Насосная станция северного водозабора, резервный насос';
const TOPOLOGY = `
network: inventory
nodes:
  hq: {}
  paris: {}
  depot:
    devices:
      /devices/a: {kind: plant, type: pump, label: "${LONG} 10"}
      /devices/b: {kind: plant, type: pump, label: "${LONG} 2"}
      /devices/c: {kind: tcp, label: "=1+1;=2", address: "[2001:db8::25]:25", enabled: false}
links:
  - {provider: paris, consumer: hq, dials: provider, export: &all {paths: ["/**"], right: configure}, mount: /sites/paris}
  - {provider: depot, consumer: hq, dials: provider, export: *all, mount: /sites/depot}
users:
  hq:
    viewer: [{pattern: "/sites/paris/devices/*/interfaces/**", right: none}, {pattern: "/sites/paris/**", right: view}]
`;
const SWITCH = '/sites/paris/devices/recording-1';
const patiently = expect.configure({ timeout: 120_000 });

/** The walk of a real switch where the real-world data is at hand, and else a made-up one. */
function recordedSwitch() {
  const beside = resolve(import.meta.dirname, '../../..'); // the folder that holds this checkout
  const folders = process.env.BANYAN_REALDATA
    ? [process.env.BANYAN_REALDATA]
    : readdirSync(beside).map((name) => join(beside, name, 'data'));
  const file = folders.map((data) => join(data, 'snmp/cisco-c3560.snmprec.bz2')).find(existsSync);
  if (file) {
    const walk = execFileSync('bzcat', [file], { maxBuffer: 1 << 28 });
    const nameplate = { serial: 'FOC1408Z61U', model: 'WS-C3560G-48TS-E', version: '12.2(' };
    return { walk, ip: '10.110.148.1', mac: 'E804.6278.F202', ...nameplate };
  }
  const walk = `${readFileSync(resolve(import.meta.dirname, '../../devices/snmp/testdata/recordings/small-switch.snmprec'))}
1.3.6.1.2.1.4.20.1.2.198.51.100.1|2|1
1.3.6.1.2.1.11.1.0|65|1
1.3.6.1.2.1.47.1.1.1.1.5.1|2|3
1.3.6.1.2.1.47.1.1.1.1.10.1|4|4.7.1
1.3.6.1.2.1.47.1.1.1.1.11.1|4|MADEUP42
1.3.6.1.2.1.47.1.1.1.1.13.1|4|SW-2
`;
  return { walk, ip: '198.51.100.1', mac: '001B.2C0D.0E0F', serial: 'MADEUP42', model: 'SW-2', version: '4.7.1' };
}

/** Runs axe-core and takes a picture, in both themes and at the width of a phone. */
async function inspect(page: Page, name: string) {
  await page.evaluate(axe.source);
  for (const [colorScheme, width] of [
    ['dark', 390],
    ['light', 1440],
  ] as const) {
    await page.setViewportSize({ width, height: 900 });
    await page.emulateMedia({ colorScheme, reducedMotion: 'reduce' });
    await expect(page.getByRole('columnheader', { name: 'Model' })).toHaveCount(width < 700 ? 0 : 1);
    await page.screenshot({ path: test.info().outputPath(`${name}-${width}.png`) });
    const { violations } = await page.evaluate(() => (globalThis as unknown as { axe: typeof axe }).axe.run());
    const found = violations.map((v) => `${v.id}: ${v.nodes[0]?.html} ${v.nodes[0]?.failureSummary}`);
    expect.soft(found, `${name}, ${width}`).toEqual([]);
  }
}

test('find a device by its IP address, tag and export devices, and lose a site', async ({ browser }) => {
  test.setTimeout(600_000);
  const { walk, ip, mac, serial, model, version } = recordedSwitch();
  const net = await Network.up(TOPOLOGY);
  const [settings, recording] = [join(net.home, 'site.yaml'), join(net.home, 'switch.snmprec')];
  writeFileSync(recording, walk);
  const office = ['--switches', '2', '--port', '0', '--recording', recording];
  const agents = spawn(program, ['topology', 'site', settings, ...office], { stdio: 'ignore' });
  try {
    await patiently.poll(() => existsSync(settings)).toBe(true);
    await net.at('paris', 'apply', settings);
    const page = await net.signIn(browser, 'hq');
    const rows = page.getByRole('grid', { name: 'Devices' }).getByRole('row');
    const search = page.getByLabel('Search devices');
    const choose = (name: string, value: string) => page.getByRole('combobox', { name }).selectOption(value);
    const cli = (...args: string[]) => net.at('hq', 'find', '--devices', ...args);

    await test.step('by IP address, MAC address and serial number', async () => {
      await page.getByRole('navigation', { name: 'Views', exact: true }).getByRole('link', { name: 'Devices' }).click();
      await net.at('paris', 'call', '/devices/recording-1:poll_now').catch(() => {}); // or it is polled in time
      for (const [text, shown] of [
        ['2001:DB8:0::0025', /depot.*\[2001:db8::25\]:25/],
        ['127.2.0.1', /recording-1.*paris/],
        [ip, new RegExp(`recording-1.*Address ${ip}`)],
        [serial.toLowerCase(), new RegExp(`recording-1.*${model}.*Serial number ${serial}`)],
        [mac, /recording-1.*Hardware address \S+ on /],
      ] as const) {
        await search.fill(text);
        await patiently(rows).toHaveText([shown]);
      }
      await inspect(page, 'found');
      await expect(rows.getByText(version)).toBeVisible();
      await rows.getByText(model).click();
      await expect(page).toHaveURL(new RegExp(`#/tree\\?path=${SWITCH}`));
      await page.goBack();
      await expect(search).toHaveValue(mac);
      expect(JSON.parse(await cli(ip, '--json'))).toMatchObject({
        path: SWITCH,
        device: { model, serial_number: serial, software_version: expect.stringContaining(version) },
      });
    });

    await test.step('a user finds only what they may read', async () => {
      const viewer = await net.signIn(browser, 'hq', 'viewer');
      await viewer
        .getByRole('navigation', { name: 'Views', exact: true })
        .getByRole('link', { name: 'Devices' })
        .click();
      const list = viewer.getByRole('grid', { name: 'Devices' });
      await expect(list).toContainText('recording-1');
      await expect(list).not.toContainText('depot');
      await expect(viewer.getByRole('checkbox')).toHaveCount(0);
      await viewer.getByLabel('Search devices').fill(mac);
      await expect(viewer.getByText('No devices match')).toBeVisible();
      await viewer.context().close();
    });

    await test.step('filter, sort, tag and export', async () => {
      await search.clear();
      await choose('Site', '/sites/depot');
      await choose('Kind', 'plant');
      await expect(rows).toContainText([`${LONG} 2`, `${LONG} 10`]);
      await button(page, 'Device').click();
      await button(page, 'Device').click();
      await page.reload();
      await expect(rows).toContainText([`${LONG} 10`, `${LONG} 2`]);

      await choose('Site', '');
      await choose('Kind', '');
      for (const name of ['recording-1', '=1+1;=2']) await page.getByLabel(`Select ${name}`, { exact: true }).check();
      await button(page, 'Tags…').click();
      await page.getByRole('dialog').getByLabel('KEY=VALUE').fill('owner=Smith, J');
      await submit(page, 'Save');
      await expect(page.getByText('Changed the tags of 2 devices')).toBeVisible();
      await expect(async () => expect(await cli('--tags', 'owner')).toMatch(/depot[^]*paris/)).toPass();
      await choose('Tag', 'owner=Smith, J');
      await expect(rows).toHaveCount(2);

      const [file] = await Promise.all([page.waitForEvent('download'), button(page, 'Export').click()]);
      expect(
        readFileSync(await file.path(), 'utf8')
          .trim()
          .split('\r\n'),
      ).toEqual([
        expect.stringContaining('"Device","Status"'),
        expect.stringContaining(`"${model}","${serial}"`),
        expect.stringContaining(`"'=1+1;'=2","disabled","","depot","tcp"`),
      ]);
    });

    await test.step('a site that does not answer is named, and its devices are unknown', async () => {
      await net.topology('stop', 'depot');
      await patiently(page.getByRole('status').filter({ hasText: '1 site does not answer' })).toContainText('depot');
      await button(page, 'Tags…').click();
      await page.getByRole('dialog').getByLabel('inherited').fill('owner');
      await submit(page, 'Save');
      await expect(page.getByRole('dialog')).toContainText('Confirmed for 1 of 2 devices. depot:');
      await submit(page, 'Cancel');
      await button(page, 'Remove the filter owner=Smith, J').click();
      await patiently(rows.filter({ hasText: /Stale\s*\d+ s|Stale\s*\d+ min/ })).toHaveCount(3);
      await inspect(page, 'all');
      await choose('Site', '/sites/depot');
      await choose('Status', 'unknown');
      await expect(rows).toHaveCount(3);
      await choose('Status', 'ok');
      await expect(page.getByText('No devices match')).toBeVisible();

      const asked = ['--net', net.dir, '--node', 'hq', 'find', '--devices', '2001:db8::25', '--status', 'unknown'];
      const { stdout, stderr } = spawnSync(program, asked, { encoding: 'utf8' });
      expect(stdout).toMatch(/depot\/devices\/c +unknown/);
      expect(stderr).toContain('depot has not answered for');
    });
    await page.context().close();
  } finally {
    agents.kill();
    await net.down();
  }
});
