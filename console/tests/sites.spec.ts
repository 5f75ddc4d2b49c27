// A site's life, seen from headquarters: it is added below a region, named, maintained, and goes dark.
import { expect, type Page } from '@playwright/test';
import { inspect } from './accessible';
import { button, fill, go, submit } from './fixtures';
import { Network } from './network';
import { runProbeCommand } from './probe-command';
import { test } from './story';

const TOPOLOGY = `
network: sites
nodes:
  hq:
    contexts:
      /channels/ops: {kind: webhook, url: "http://127.0.0.1:1/", enabled: false}
      /routes/south: {kind: route, channel: /channels/ops, paths: /regions/south}
  north: {}
  south: {}
  kiel:
    devices:
      /devices/pump: {kind: simulator, label: Dock pump, poll_interval: 1s}
      /devices/gate: {kind: simulator, label: Lock gate, poll_interval: 1s}
    contexts:
      /alerts/hot: {kind: alert, watch: "/devices/*:setpoint", when: value > 80, message: "{label} is hot"}
links:
  - {provider: north, consumer: hq, dials: provider, export: {paths: ["/**"], right: administer}, mount: /regions/north}
  - {provider: south, consumer: hq, dials: provider, export: {paths: ["/**"], right: configure}, mount: /regions/south}
users:
  hq:
    nora: [{pattern: "/regions/north/**", right: administer}]
    south: [{pattern: "/regions/south/**", right: view}]
`;
const KIEL = '/regions/north/sites/kiel';

let net: Network;
let page: Page;
const dialog = () => page.getByRole('dialog');

test.describe.configure({ mode: 'serial' });
test.beforeAll(async ({ browser }) => {
  net = await Network.up(TOPOLOGY);
  page = await net.signIn(browser, 'hq');
});
test.afterAll(async () => {
  await page.context().close();
  await net.down();
});

async function choose(path: string, item: string) {
  await go(page, `tree?path=${path}`);
  await expect(page.getByRole('navigation', { name: 'Path' })).toHaveText(path);
  await button(page, 'Actions').click();
  await button(page, item).click();
}

test('add a probe below a region', async ({ browser }) => {
  const label = `Kiel's "dock" $(touch x) \`id\` \\ ; Süd`;
  const name = 'kiel-s-dock-touch-x-id-sud';
  await go(page, 'network');
  await button(page, 'Add a probe').click();
  await fill(page, { Name: label, 'Links to': '/regions/south' });
  await submit(page, 'Create invitation');
  await expect(dialog().getByRole('alert')).toContainText('administer');

  await fill(page, { 'Links to': '/regions/north' });
  await expect(page.getByLabel('Mount at')).toHaveValue(`/regions/north/sites/${name}`);
  await fill(page, { 'Mount at': '/sites/kiel' });
  await submit(page, 'Create invitation');
  await expect(dialog().getByRole('alert')).toContainText('is mounted below /regions/north');
  await fill(page, { 'Mount at': KIEL });
  await submit(page, 'Create invitation');
  await expect(dialog()).toContainText('which other machines cannot reach');
  await submit(page, 'Withdraw invitation');

  for (const choice of [/^Administer/, /^Fleet assignments/, /^Probes of its own/])
    await page.getByLabel(choice).check();
  await inspect(page, 'form');
  await submit(page, 'Create invitation');
  await expect(page.getByTestId('probe command')).toBeVisible();
  await inspect(page, 'command');
  expect(await runProbeCommand(page, net, 'kiel')).toEqual([
    ...['setup', '-', '--name', name, '--label', label],
    ...['--right', 'administer', '--secrets', '--accept-fleet', '--links', '0.0.0.0:7443'],
  ]);
  await expect(dialog()).toContainText(`contexts mounted at ${KIEL}`);
  await submit(page, 'Done');

  // The region's administrator has no right on headquarters, and gets what "Administer" promised at the probe.
  const nora = await net.signIn(browser, 'hq', 'nora');
  await go(nora, 'network');
  await button(nora, 'Add a probe').click();
  await expect(nora.getByLabel('Links to').getByRole('option')).toHaveText([/^north/, /^kiel/]);
  await fill(nora, { Name: 'pier', 'Links to': KIEL });
  await nora.getByLabel(/^Fleet assignments/).check();
  await nora.getByLabel(/^Watch/).check();
  await submit(nora, 'Create invitation');
  await expect(nora.getByTestId('probe command')).toHaveText(/banyan setup - --name pier --right view$/);
  await submit(nora, 'Withdraw invitation');
  await expect(button(nora, 'Create invitation')).toBeVisible();
  await nora.context().close();
});

test('name a site and place it from headquarters', async () => {
  await choose(KIEL, 'Rename site…');
  await fill(page, { Label: 'Kiel harbour' });
  await dialog().getByLabel('Position').fill('54.32, 10.14');
  await inspect(page, 'rename');
  await submit(page, 'Save');
  await expect(page.getByRole('heading', { name: 'Kiel harbour' })).toBeVisible();
  expect(await net.at('kiel', 'position', '/system')).toContain('54.32,10.14');
});

test('a device in maintenance is marked on its page and in the list', async () => {
  const row = (name: string) => page.getByRole('row', { name });
  const notice = page.getByRole('status').filter({ hasText: 'In maintenance until' });
  await net.at('hq', 'maintenance', 'start', `${KIEL}/devices/pump`, '--for', '2h', '--comment', 'New <b>seal</b>');
  await go(page, `tree?path=${KIEL}/devices/pump`);
  await expect(notice).toContainText('New <b>seal</b>');
  await inspect(page, 'device');
  await go(page, 'devices');
  await expect(row('Dock pump').getByLabel('In maintenance')).toBeVisible();
  await expect(row('Lock gate')).toContainText('OK');
  await expect(row('Lock gate').getByLabel('In maintenance')).toHaveCount(0);

  // Maintenance hides no fault.
  await net.at('kiel', 'set', '/devices/pump:setpoint', '91');
  await expect(row('Dock pump')).toContainText('Warning');
  await expect(row('Dock pump').getByLabel('In maintenance')).toBeVisible();
  await inspect(page, 'list');

  await net.at('hq', 'maintenance', 'end', /\d{8}-\d{6}-\w{6}/.exec(await net.at('hq', 'maintenance'))?.[0] ?? '');
  await expect(row('Dock pump').getByLabel('In maintenance')).toHaveCount(0);
});

test('see which peers have learned an address, and what refers to a site before it moves', async () => {
  await net.topology('stop', 'south');
  await page.setViewportSize({ width: 390, height: 900 });
  await go(page, 'addresses');
  await expect(page.getByRole('link', { name: 'Addresses' })).toBeInViewport({ ratio: 1 });
  await page.getByLabel('Further addresses of this node').fill('127.0.0.1:1');
  await button(page, 'Announce').click();
  await expect(page.getByText('1 of 2 peers not ready')).toBeVisible();
  await expect(page.getByRole('row', { name: /^south/ })).toContainText('Offline');
  await inspect(page, 'addresses');
  await net.at('hq', 'set', '/links:announce', '');

  await choose('/regions/south', 'Move site…');
  await dialog().getByLabel(/^Path/).fill('/areas/south');
  await expect(page.getByRole('list', { name: 'What refers to it' })).toContainText(
    '/regions/south becomes /areas/south',
  );
  await inspect(page, 'move');
  await submit(page, 'Cancel');
});

test('the alerts of a dark site are filed under that site', async () => {
  await net.topology('stop', 'kiel');
  await go(page, 'situation');
  const alerts = page.getByRole('region', { name: 'Open alerts' });
  const groups = alerts.getByRole('row').locator('.group .name');
  await expect(alerts.getByText(/the link to .* is down/)).toHaveCount(2, { timeout: 90_000 });
  await expect(groups).toHaveText(['Kiel harbour', 'south']);
  await inspect(page, 'dark');
  await go(page, 'alerts?site=/regions/south');
  await expect(page.getByText(/the link to .* is down/)).toHaveText(['the link to south is down']);
});

test('the wall shows its last site under a banner', async () => {
  const status = await (await page.waitForResponse('**/api/v1/status')).json();
  const [, model] = status.sites;
  for (let i = 0; i < 30; i++)
    status.sites.push({ ...model, name: `site-${i}`, path: `/sites/site-${i}`, via: ['north', `site-${i}`] });
  await page.route('**/api/v1/status', (route) => route.fulfill({ json: status }));
  await go(page, 'situation?wall=1');
  const sites = page.getByRole('region', { name: 'Sites' }).getByRole('link');
  await expect(sites).toHaveCount(34);
  await net.topology('stop', 'hq');
  await expect(page.getByText('Connection to hq lost')).toBeVisible();
  for (const [width, height] of [
    [1920, 1080],
    [1280, 720],
  ] as const) {
    await page.setViewportSize({ width, height });
    for (const site of await sites.all()) await expect(site).toBeInViewport({ ratio: 0.95 });
    await page.screenshot({ path: test.info().outputPath(`wall-${height}.png`) });
  }
  await page.setViewportSize({ width: 1280, height: 380 });
  await expect(page.getByText(/\d more rows? below/)).toBeInViewport();
});
