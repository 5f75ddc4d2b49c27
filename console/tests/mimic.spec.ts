import type { Page } from '@playwright/test';
import axe from 'axe-core';
import { readFileSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { resolve } from 'node:path';
import { button, expect, fill, go, submit, test as base } from './fixtures';
import { Network } from './network';

// The devices of the demo's waterworks.
const TOPOLOGY = `
network: mimic
nodes:
  hq: {}
  berlin:
    devices:
      /devices/pump-1: {kind: plant, type: pump, label: Intake pump 1, poll_interval: 1s}
      /devices/pump-2: {kind: plant, type: pump, label: Intake pump 2, poll_interval: 1s}
      /devices/pump-3: {kind: plant, type: pump, label: Booster pump, poll_interval: 1s}
      /devices/pump-4: {kind: plant, type: pump, label: Standby pump, poll_interval: 1s}
      /devices/meter: {kind: plant, type: meter, label: Main meter, poll_interval: 1s}
      /devices/door: {kind: plant, type: door, label: Pump hall door, poll_interval: 1s}
    contexts:
      /alerts/fast: {kind: alert, watch: "/devices/*:speed", when: value > 95, severity: critical, message: "{label} is too fast"}
links:
  - {provider: berlin, consumer: hq, dials: provider, export: {paths: ["/**"], right: configure}, mount: /berlin}
`;

const demo = (name: string) => readFileSync(resolve(import.meta.dirname, '../../topologies/demo', name), 'utf8');
const base64 = (text: string) => Buffer.from(text).toString('base64');
const svg = (content: string) => `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 200 100">${content}</svg>`;
const widget = (page: Page, name: string) => page.getByRole('region', { name, exact: true });
const pin = (page: Page, name: string) => page.getByRole('main').getByRole('group', { name, exact: true });
const state = (page: Page, name: string) => pin(page, name).locator('[data-state]');

const test = base.extend<object, { net: Network }>({
  net: [
    // eslint-disable-next-line no-empty-pattern -- Playwright reads a fixture's needs from this pattern
    async ({}, use) => {
      const net = await Network.up(TOPOLOGY);
      try {
        const create = (...args: string[]) => net.at('berlin', 'create', ...args);
        await create('/dashboards/station', 'dashboard', '--label', 'Pump station', `widgets=${demo('station.json')}`);
        await create('/dashboards/station/station', 'site-plan', `image=${base64(demo('station.svg'))}`);
        const variables = 'variables=[{"name": "pump", "pattern": "/devices/*", "contains": "pump-"}]';
        await create('/dashboards/pump', 'dashboard', variables, `widgets=${demo('pump.json')}`);
        await expect(() => net.at('hq', 'set', '/berlin/devices/pump-4:speed', '0')).toPass();
        await use(net);
      } finally {
        await net.down();
      }
    },
    { scope: 'worker', timeout: 180_000 },
  ],
});

/** Runs axe-core and takes a picture, in both themes and at the width of a phone. */
async function inspect(page: Page, name: string) {
  await expect(page.getByLabel('Loading')).toHaveCount(0);
  await page.evaluate(axe.source);
  for (const [colorScheme, width] of [
    ['light', 390],
    ['dark', 1440],
  ] as const) {
    await page.setViewportSize({ width, height: 900 });
    await page.emulateMedia({ colorScheme, reducedMotion: 'reduce' });
    await page.screenshot({ path: test.info().outputPath(`${name}-${colorScheme}.png`) });
    const { violations } = await page.evaluate(() => (globalThis as unknown as { axe: typeof axe }).axe.run());
    const found = violations.map((v) => `${v.id}: ${v.nodes[0]?.html} ${v.nodes[0]?.failureSummary}`);
    expect.soft(found, `${name}, ${colorScheme}`).toEqual([]);
  }
}

async function pick(page: Page, opener: string, device: string, entry: RegExp) {
  await button(page, opener).click();
  const picker = page.getByRole('dialog', { name: /^Choose/ });
  await picker.getByRole('button', { name: device }).click();
  await picker.getByLabel(entry).check();
  await picker.getByRole('button', { name: 'Choose', exact: true }).click();
}

test("start a pump from the demo's mimic and see its symbol change", async ({ net, visit }) => {
  const page = await visit('dashboards');
  await page.getByRole('link', { name: 'Pump station' }).click();
  const standby = pin(page, 'Standby pump');
  await expect(standby).toContainText('Stopped');
  await expect(state(page, 'Standby pump')).toHaveAttribute('data-state', 'off');
  await expect(standby.getByRole('button', { name: 'Speed' })).toHaveText(/Speed\s*0 %/);
  await net.at('berlin', 'set', '/devices/pump-3:speed', '99');
  await expect(pin(page, 'Booster pump')).toContainText(/Running\s*Critical/);
  await inspect(page, 'mimic');

  // Maintenance silences the alert, but the pump must not look well.
  await net.at('hq', 'maintenance', 'start', '/berlin/devices/pump-3', '--for', '1h');
  await expect(page.getByRole('main')).toContainText('1 in maintenance');
  await expect(pin(page, 'Booster pump')).toContainText(/Running\s*Critical/);

  await standby.getByRole('button', { name: 'Start' }).click();
  const dialog = page.getByRole('dialog', { name: 'Start: Standby pump' });
  await expect(dialog).toContainText(/Speed is now 0 %.*to 80 %.*Runs at berlin/s);
  await submit(page, 'Confirm');
  await expect(dialog).toContainText(/Speed is now 80 %.*Written at berlin/s);
  await submit(page, 'Done');
  await expect(standby).toContainText('Running');
  await expect(state(page, 'Standby pump')).toHaveAttribute('data-state', 'on');

  await standby.getByRole('button', { name: 'Speed' }).click();
  await fill(page, { Speed: '150' });
  await submit(page, 'Confirm');
  await expect(page.getByRole('dialog').getByRole('alert')).toContainText('outside of 0 to 100');
});

test('one dashboard serves every pump, and a switch leaves nothing of the previous one', async ({ net, visit }) => {
  await net.at('berlin', 'set', '/devices/pump-1:speed', '41');
  await net.at('berlin', 'set', '/devices/pump-2:speed', '62');
  const page = await visit('dashboards?path=/berlin/dashboards/pump');
  const [picker, speed] = [page.getByRole('combobox', { name: 'Pump' }), widget(page, 'Speed setpoint')];
  await expect(picker.getByRole('option')).toHaveText([
    'Booster pump',
    'Intake pump 1',
    'Intake pump 2',
    'Standby pump',
  ]);
  await expect(page).toHaveURL(/var-pump=\/devices\/pump-3/);
  await picker.selectOption('Intake pump 1');
  await expect(speed).toContainText('41 %');
  await expect(widget(page, 'Peak power in the last hour')).toContainText(/\d.*kW/);
  await expect(widget(page, 'Flow and pressure of Intake pump 1')).toBeVisible();
  await inspect(page, 'variables');

  // While the next pump is still loading, the previous one is gone already.
  let release = () => {};
  const held = new Promise<void>((done) => (release = done));
  await page.route(/pump-2/, (route) => held.then(() => route.continue()).catch(() => {}));
  await picker.selectOption('Intake pump 2');
  await expect(speed).toContainText('Loading');
  await expect(speed.getByRole('button')).toBeDisabled();
  await expect(
    page
      .getByRole('main')
      .getByRole('region')
      .filter({ hasText: /41 %|kW|m³/ }),
  ).toHaveCount(0);
  release();
  await expect(speed).toContainText('62 %');

  await speed.getByRole('button').click();
  await expect(page.getByRole('dialog')).toContainText('Intake pump 2');
  await page.goBack();
  await expect(speed).toContainText('41 %');
  await expect(page.getByRole('dialog')).toHaveCount(0);

  await button(page, 'Wall mode').first().click();
  await expect(page).toHaveURL(/var-pump=\/devices\/pump-1.*wall=1/);

  for (const value of ['/devices/meter', '/devices/pump-1"} or power{a="']) {
    await go(page, `dashboards?path=/berlin/dashboards/pump&var-pump=${encodeURIComponent(value)}`);
    await expect(page.getByText(`${value} is not among the choices`)).toBeVisible();
    await expect(speed).toHaveCount(0);
  }
});

test('draw a mimic in the editor; its SVG runs no script and loads nothing', async ({ net, visit }) => {
  let connections = 0;
  const listener = createServer((socket) => (connections++, socket.destroy()));
  await new Promise<void>((listening) => listener.listen(0, '127.0.0.1', listening));
  const url = `https://127.0.0.1:${(listener.address() as AddressInfo).port}/from-svg`;
  const run = `console.log('from-svg'); fetch('${url}')`;
  const unsafe = svg(`<script>${run}</script><style>@import "${url}";</style>
    <rect width="200" height="100" fill="#f00" onload="${run}"/><image href="${url}" onerror="${run}"/>
    <use href="${url}#a"/><foreignObject><iframe xmlns="http://www.w3.org/1999/xhtml" src="${url}"/></foreignObject>`);
  try {
    await net.at('hq', 'create', '/dashboards/own', 'dashboard');
    const page = await visit('dashboards?path=/dashboards/own');
    const seen: string[] = [];
    page.on('console', (message) => message.text() === 'from-svg' && seen.push('a script ran'));
    page.on('request', (request) => request.url().includes('from-svg') && seen.push(request.url()));

    await button(page, 'Dashboard actions').click();
    await button(page, 'Add a host picker…').click();
    await fill(page, { Name: 'pump', Pattern: '/*/devices/*', 'Path or label contains': 'booster' });
    await expect(page.getByRole('dialog')).toContainText('Offers 1: Booster pump');
    await submit(page, 'Save');
    await expect(page).toHaveURL(/var-pump=/);

    await button(page, 'Add a widget').click();
    await button(page, 'Site plan').click();
    const upload = (text: string) =>
      page.getByLabel('Picture').setInputFiles({ name: 'a.svg', mimeType: 'image/svg+xml', buffer: Buffer.from(text) });
    await upload(unsafe);
    await pick(page, 'Add variables', 'Booster pump', /Flow/);
    await fill(page, { 'Show as': 'Valve', Label: 'Замкнутый клапан главного трубопровода' });
    await pick(page, 'Choose a command', 'Booster pump', /Speed/);
    await fill(page, { 'Button text': 'Shut', 'Value to write': '0' });
    await submit(page, 'Add');
    await expect(page.getByRole('dialog').getByRole('alert')).toContainText('the element <script> is not allowed');
    await upload(svg(`<a href="${url}"><circle cx="150" cy="50" r="20"/></a>`));
    await inspect(page, 'editor');
    await submit(page, 'Add');
    await button(page, 'Save').click();
    await expect(button(page, 'Edit')).toBeVisible();
    await expect(widget(page, 'Site plan')).toContainText(/трубопровода\s*Open.*Shut/s);

    const get = async (address: string) => JSON.parse(await net.at('hq', 'get', address, '--json')).value;
    const [plan] = JSON.parse(await get('/dashboards/own:widgets'));
    const controls = [{ target: '${pump}:speed', label: 'Shut', value: '0' }];
    expect(plan.pins).toMatchObject([{ variable: '${pump}:flow', symbol: 'valve', controls }]);
    expect(atob(await get(`${plan.path}:image`))).toBe(svg('<a><circle cx="150" cy="50" r="20"/></a>'));
    // The owner also refuses it from the command line, and from a tier above.
    const remote = '/berlin/dashboards/station/station:image';
    await expect(net.at('hq', 'set', remote, base64(unsafe))).rejects.toThrow('<script> is not allowed');

    // A lower tier that does not sanitise is simulated in the answer.
    const address = `**/contexts/${encodeURIComponent(plan.path)}`;
    const json = { variables: [], settings: [{ name: 'image', value: base64(unsafe) }] };
    await page.route(address, (route) => route.fulfill({ json }));
    await page.reload();
    const picture = widget(page, 'Site plan').locator('img');
    const corner = await picture.evaluate((image: HTMLImageElement) => {
      const pen = new OffscreenCanvas(1, 1).getContext('2d');
      pen?.drawImage(image, 0, 0, 200, 100);
      try {
        return pen?.getImageData(0, 0, 1, 1).data.join();
      } catch {
        return 'tainted'; // by the foreignObject, which only the unsafe file has
      }
    });
    expect(['255,0,0,255', 'tainted']).toContain(corner);
    await expect(widget(page, 'Site plan')).toContainText('Open');
    expect({ seen, connections }).toEqual({ seen: [], connections: 0 });
  } finally {
    listener.close();
  }
});

test('stale, bad or unknown input is marked in every widget, and is never a state', async ({ net, visit }) => {
  const [flow, path] = ['${pump}:flow', '${pump}'];
  const query = `last_over_time(flow{path="${path}"}[1h])`;
  const symbols = ['pump', 'valve', 'breaker', 'tank', 'fan', 'door', 'lamp'];
  const pins = symbols.flatMap((symbol, i) => [
    { symbol, label: symbol, variable: flow, x: 8 + 14 * i, y: 12, ...(symbol === 'tank' && { max: 300 }) },
    ...(symbol === 'tank'
      ? []
      : [{ symbol, label: `idle ${symbol}`, variable: flow, above: 999, x: 8 + 14 * i, y: 50 }]),
  ]);
  const odd = { symbol: 'valve', label: 'odd', variable: flow, on: ['-1'], off: ['-2'], x: 50, y: 50 };
  const sources = ['value', 'gauge', 'table', 'chart'].flatMap((type) => {
    const common = { type, width: 3, height: 3, ...(type === 'gauge' && { max: 300 }) };
    return [
      { ...common, title: `${type} of a variable`, variables: [flow] },
      { ...common, title: `${type} of a query`, query },
    ];
  });
  const widgets = [
    { type: 'plan', width: 12, path: '/berlin/dashboards/station/station', pins: [...pins, odd] },
    ...sources,
    { type: 'command', title: 'command', target: `${path}:speed` },
  ];
  const variables = 'variables=[{"name": "pump", "pattern": "/berlin/devices/*"}]';
  await net.at('hq', 'create', '/dashboards/marks', 'dashboard', variables, `widgets=${JSON.stringify(widgets)}`);
  const page = await visit('dashboards?path=/dashboards/marks&var-pump=/berlin/devices/pump-2');
  const titles = [...sources.map((one) => one.title), 'command'];
  const known = page.locator('[data-symbol]:not([data-state=unknown])');
  await expect(known).toHaveCount(pins.length);
  await expect(pin(page, 'odd')).toContainText('Unknown');
  await expect(pin(page, 'idle breaker')).toContainText('Open');
  await expect(widget(page, 'value of a query')).toContainText(/\d/);
  await page.screenshot({ path: test.info().outputPath('symbols.png') });

  const expectMarks = async (word: string) => {
    await expect(pin(page, 'pump')).toContainText(word);
    await expect(known).toHaveCount(0);
    for (const title of titles) await expect(widget(page, title).locator('.stale').first(), title).toBeVisible();
  };
  await net.at('berlin', 'call', '/devices/pump-2:disconnect', 'for=1h');
  await expectMarks('No response');
  await expect(widget(page, 'table of a query').locator('tr.stale')).toContainText('Stale');
  await page.screenshot({ path: test.info().outputPath('marks.png') });

  await page.getByRole('combobox', { name: 'Pump' }).selectOption('Intake pump 1');
  await expect(known).toHaveCount(pins.length);
  await expect(widget(page, 'value of a query')).toContainText(/\d/);
  for (const title of titles) await expect(widget(page, title).locator('.stale'), title).toHaveCount(0);
  await net.topology('stop', 'berlin');
  await expectMarks('Stale');
  await go(page, 'dashboards?path=/berlin/dashboards/station');
  await expect(pin(page, 'Intake pump 1')).toContainText('Stale');
  await expect(pin(page, 'Intake pump 1').getByRole('button', { name: 'Start' })).toBeDisabled();
  await expect(known).toHaveCount(0);
  for (const title of ['Intake', 'Motor power'])
    await expect(widget(page, title).locator('.stale').first()).toBeVisible();
});
