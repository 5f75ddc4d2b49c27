import type { Page } from '@playwright/test';
import { resolve } from 'node:path';
import { BERLIN, button, expect, fill, go, submit, test } from './fixtures';
import type { Network } from './network';

const widget = (page: Page, name: string) => page.getByRole('region', { name, exact: true });
const titles = (page: Page) => page.getByRole('main').getByRole('heading', { level: 2 });

const store = (net: Network, node: string, path: string, widgets: object[]) =>
  net.at(node, 'create', path, 'dashboard', `widgets=${JSON.stringify(widgets)}`);

async function pick(page: Page, opener: string, device: string, entry: RegExp) {
  await button(page, opener).click();
  const picker = page.getByRole('dialog', { name: /^Choose/ });
  await picker.getByLabel('Find a device').fill(device);
  await picker.getByLabel(entry).check();
  await picker.getByRole('button', { name: 'Choose', exact: true }).click();
}

test('build a dashboard in place, and command a device from it', async ({ net, visit }) => {
  await net.at('berlin', 'create', '/devices/boiler', 'simulator', '--label', 'Boiler');
  const page = await visit('dashboards', 'alice');
  await button(page, 'New dashboard').click();
  await fill(page, { Name: 'Heating' });
  await submit(page, 'Create');

  await button(page, 'Add a widget').click();
  await button(page, 'Gauge').click();
  await fill(page, { Title: 'Target', 'Scale to': '70', 'Warning at': '65', 'Critical at': '60' });
  await pick(page, 'Choose a variable', 'boiler', /Setpoint/);
  await submit(page, 'Add');
  await expect(page.getByRole('alert')).toContainText('Warning is above critical');
  await fill(page, { 'Warning at': '50' });
  await submit(page, 'Add');

  await button(page, 'Add widget').click();
  await button(page, 'Command').click();
  await pick(page, 'Choose a command', 'boiler', /Setpoint/);
  await submit(page, 'Add');

  await button(page, 'Add widget').click();
  await button(page, 'Site plan').click();
  await page.getByLabel('Picture').setInputFiles(resolve(import.meta.dirname, '../../topologies/demo/pump-hall.png'));
  await pick(page, 'Add variables', 'boiler', /Setpoint/);
  await page.getByTitle(/^Drag to place/).press('ArrowRight');
  await submit(page, 'Add');

  await widget(page, 'Site plan').getByRole('heading').dragTo(titles(page).first());
  await expect(titles(page)).toHaveText(['Site plan', 'Target', 'Command']);
  await widget(page, 'Site plan').getByTitle('Drag to resize').hover();
  await page.mouse.down();
  await page.mouse.move(590, 338, { steps: 3 });
  await page.mouse.up();
  await button(page, 'Save').click();
  await expect(button(page, 'Edit')).toBeVisible();
  const [plan] = JSON.parse(JSON.parse(await net.at('hq', 'get', '/dashboards/heating:widgets', '--json')).value);
  expect(plan).toMatchObject({ width: 4, height: 4, pins: [{ variable: `${BERLIN}/devices/boiler:setpoint`, x: 21 }] });

  await page.reload();
  await button(page, 'Setpoint…').click();
  await expect(page.getByRole('dialog')).toContainText('Runs at berlin');
  await fill(page, { Setpoint: '55' });
  await submit(page, 'Write');
  await expect(widget(page, 'Target')).toContainText(/Warning\s*55/);
  await expect(widget(page, 'Site plan').getByRole('link')).toContainText('55');

  await button(page, 'Edit').click();
  await net.at('hq', 'set', '/dashboards/heating:widgets', '[{"type": "map"}]');
  await expect(page.getByRole('alert')).toContainText('Someone else changed this dashboard');
  await button(page, 'Cancel').click();
  await expect(titles(page)).toHaveText(['Map']);
  await expect.poll(() => net.at('hq', 'ls', '/dashboards/heating')).not.toContain('plan-');

  await button(page, 'Wall mode').first().click();
  await expect(page.getByRole('navigation', { name: 'Views', exact: true })).toHaveCount(0);
  await expect(page.getByRole('heading', { name: 'Heating' })).toBeVisible();
});

test('a dashboard shows nothing doubtful as good, nothing hidden, and text as text', async ({ net, visit }) => {
  const markup = '<img src=x onerror=alert(1)><b id=injected>';
  await store(net, 'hq', '/dashboards/harbour', [
    { type: 'value', title: 'Power', variables: ['/sites/hamburg/devices/meter:power'] },
    { type: 'value', title: 'Typo', variables: ['/sites/hamburg/devices/meter:pwer'] },
    { type: 'value', title: 'Meters', query: 'count(voltage{node="hamburg"}) or vector(0)' },
    { type: 'alerts', title: 'Nowhere', path: '/sites/hambrug' },
    { type: 'text', title: markup, text: `# ${markup}\n**${markup}**` },
  ]);
  // A site's own dashboard, in a folder of the user's choice, means that site at every tier.
  await net.at('hamburg', 'create', '/quay', 'folder');
  await store(net, 'hamburg', '/quay/board', [
    { type: 'value', title: 'Voltage', variables: ['/devices/meter:voltage'] },
    { type: 'value', title: 'Consumers', query: 'count(count by (node) (power >= 0))' },
    { type: 'value', title: 'By path', query: 'count(power{path="/devices/meter"})' },
    { type: 'command', title: 'Trip', target: '/devices/meter:fault' },
  ]);
  const page = await visit('dashboards?path=/sites/hamburg/quay/board');
  await expect(widget(page, 'Voltage')).toContainText(/2\d\d.*V/);
  for (const name of ['Consumers', 'By path']) await expect(widget(page, name).getByRole('button')).toHaveText('1');

  const tenant = await visit('dashboards', 'tenant');
  await expect(tenant.getByRole('main').getByRole('link')).toHaveCount(1);
  await tenant.getByRole('main').getByRole('link').click();
  await expect(widget(tenant, 'Trip')).toContainText('Needs operate');
  await expect(button(tenant, 'Edit')).toHaveCount(0);
  await tenant.close();

  await go(page, 'dashboards?path=/dashboards/harbour');
  await expect(widget(page, 'Power')).toContainText(/\d.*kW/);
  await expect(widget(page, 'Meters').getByRole('button')).toHaveText('1');
  await expect(widget(page, 'Power').locator('.stale')).toHaveCount(0);
  for (const name of ['Typo', 'Nowhere']) await expect(widget(page, name)).toContainText('Not found');
  await expect(page.getByText(markup)).toHaveCount(3);
  await expect(page.locator('#injected, img[src=x]')).toHaveCount(0);

  await net.at('hamburg', 'call', '/devices/meter:disconnect', 'for=1h');
  await expect(widget(page, 'Power').locator('.stale')).toContainText('No response');
  await expect(widget(page, 'Meters').locator('.stale')).toContainText('No good value from Harbour meter');
  await net.at('hamburg', 'call', '/devices/meter:disconnect', 'for=0s');
  await expect(widget(page, 'Meters').locator('.stale')).toHaveCount(0, { timeout: 90_000 });

  await net.topology('stop', 'hamburg');
  try {
    await expect(widget(page, 'Power').locator('.stale')).toContainText('Stale');
    await expect(widget(page, 'Meters').locator('.stale')).toContainText(/Incomplete\s*No answer from hamburg/);
  } finally {
    await net.topology('start', 'hamburg');
  }
  await expect(widget(page, 'Power').locator('.stale')).toHaveCount(0, { timeout: 90_000 });
});
