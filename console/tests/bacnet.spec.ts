// BACnet controllers behind one router, seen and commanded from the tier above their node.
import { expect, type Page } from '@playwright/test';
import { spawn } from 'node:child_process';
import { inspect } from './accessible';
import { button, fill, go, submit } from './fixtures';
import { Network } from './network';
import { Running } from './office';
import { test as base } from './story';

const TOPOLOGY = `
network: buildings
nodes:
  hq: {}
  campus: {}
links:
  - {provider: campus, consumer: hq, dials: provider, export: {paths: ["/**"], right: configure, secrets: true}, mount: /sites/campus}
users:
  hq:
    viewer: [{pattern: "/**", right: view}]
    operator: [{pattern: "/sites/campus/devices/ahu/analog-output-1", right: operate}]
`;
const DEVICES = '/sites/campus/devices';
const patiently = expect.configure({ timeout: 120_000 });

interface Site {
  net: Network;
  controllers: Running;
  address: string;
  add: (name: string, instance: number, interval?: string) => Promise<string>;
  visit: (view: string, user?: string) => Promise<Page>;
}

const test = base.extend<{ site: Site }>({
  site: async ({ browser }, use) => {
    const net = await Network.up(TOPOLOGY);
    const controllers = new Running(spawn('go', ['run', 'testdata/controllers.go'], { cwd: import.meta.dirname }));
    try {
      await patiently.poll(() => controllers.output).toMatch(/^127\.0\.0\.1:\d+\n$/);
      const address = controllers.output.trim();

      const add: Site['add'] = (name, instance, interval = '1s') => {
        const settings = [`address=${address}`, `instance=${instance}`, `poll_interval=${interval}`];
        return net.at('campus', 'create', `/devices/${name}`, 'bacnet', ...settings);
      };
      const visit: Site['visit'] = async (view, user) => {
        const page = await net.signIn(browser, 'hq', user);
        await go(page, view);
        return page;
      };
      await use({ net, controllers, address, add, visit });
    } finally {
      controllers.process.stdin?.end();
      for (const context of browser.contexts()) await context.close();
      await net.down();
    }
  },
});
test.describe.configure({ timeout: 400_000 });

const rows = (page: Page, name = 'Objects') => page.getByRole('table', { name, exact: true }).locator('tbody tr');
const link = (page: Page, name: string) => rows(page).getByRole('link', { name, exact: true });
const cells = (page: Page, name: string) => rows(page).filter({ hasText: name }).getByRole('cell');
const names = (page: Page) => rows(page).getByRole('link');
const level = (page: Page, n: number) => rows(page, 'Priority array').nth(n - 1);
const present = (page: Page) => page.getByRole('group', { name: 'Present value' });
const open = (page: Page, object: string) => go(page, `tree?path=${DEVICES}/ahu/${object}`);

test('BACnet objects are live, and never good once their device or site is lost', async ({ site }) => {
  await site.add('ahu', 1234);
  const page = await site.visit(`tree?path=${DEVICES}/ahu`);

  await expect(cells(page, 'Supply air')).toHaveText(['analog-input-1', '16.5 °C', 'Good', 'OK', 'No', 'COV']);
  await expect(names(page)).toContainText(['Supply air', 'Außenluft <b>Nord</b>', 'Return air']);
  await expect(cells(page, 'Mode').nth(1)).toHaveText('Auto');
  await expect(page.getByRole('region', { name: 'Overview' })).toContainText(`Bound to ${site.address}`);
  await expect(page.getByRole('list', { name: 'Problems' })).toContainText('Return air');

  site.controllers.type('break-in');
  await patiently(cells(page, 'Plant room door').nth(1)).toContainText('forced-open');

  await test.step('filters follow the values, and survive a reload', async () => {
    await button(page, 'Bad').click();
    await expect(rows(page)).toHaveText(['No objects match']);
    site.controllers.type('sensor');
    await expect(rows(page)).toHaveText([/Außenluft.*Device error.*open-loop/s]);

    await button(page, 'In alarm').click();
    await page.reload();
    await expect(names(page)).toHaveText(['Return air']);
    await button(page, 'All').click();
    await site.net.at('campus', 'call', '/devices/ahu/analog-output-1:write', 'value=60', 'for=30m');
    await expect(cells(page, 'Cooling valve').nth(4)).toHaveText(/Priority 8, ends\s*in \d\d min/);
    await inspect(page, 'device');
  });

  await test.step('the keyboard opens an object, and returns to its row', async () => {
    await link(page, 'Mode').press('ArrowDown');
    await page.keyboard.press('Enter');
    await expect(page.getByRole('link', { name: 'Close panel' })).toBeFocused();
    await expect(rows(page, 'Week')).toContainText([/Monday.*06:00.*21.*18:00.*17/s, /Sunday\s*No entries/]);
    await inspect(page, 'schedule');
    await page.getByRole('complementary', { name: 'Context' }).getByRole('link', { name: 'All values' }).press('Enter');
    await page.keyboard.press('Escape');
    await expect(link(page, 'Office hours')).toBeFocused();
  });

  await test.step('the site is lost', async () => {
    await site.net.topology('stop', 'campus');
    await expect(cells(page, 'Supply air').nth(2)).toHaveText('Stale');
    await expect(rows(page).getByText(/^\s*(Good|OK|No|COV)\s*$/)).toHaveCount(0);
    await expect(page.getByText('cannot be reached, so these')).toBeVisible();
    await inspect(page, 'stale');

    await button(page, 'Overridden').click();
    await expect(rows(page)).toHaveText([/Cooling valve.*last known/s]);
    await expect(page.getByText('the state of 7 other objects is not known')).toBeVisible();
    await link(page, 'Cooling valve').click();
    await expect(level(page, 8)).toContainText('Was in control');

    await button(page, 'Release priority 8').click();
    await submit(page, 'Queue for 10 minutes');
    await expect(page.getByRole('dialog')).toContainText('Queued, not done yet');
    await submit(page, 'Done');
  });

  await test.step('the device halts, and falls silent', async () => {
    await site.net.topology('start', 'campus');
    await go(page, `tree?path=${DEVICES}/ahu`);
    await patiently(cells(page, 'Supply air').nth(2)).toHaveText('Good');
    site.controllers.type('halt');
    await expect(page.getByRole('status').filter({ hasText: 'The device is non-operational' })).toBeVisible();
    site.controllers.type('silence');
    await patiently(cells(page, 'Supply air').nth(2)).toHaveText('No response');
    await expect(rows(page).getByText(/^\s*(Good|OK|No|COV)\s*$/)).toHaveCount(0);
  });
});

test('override and release BACnet objects', async ({ site }) => {
  await site.add('ahu', 1234);
  await site.net.at('campus', 'set', '/devices/ahu:write_priority', '10');
  const page = await site.visit(`tree?path=${DEVICES}/ahu`);
  const dialog = page.getByRole('dialog');

  await test.step('a number, for a time, at the device’s priority', async () => {
    await link(page, 'Cooling valve').click();
    await expect(page.getByText('Chilled water, coil 1')).toBeVisible();
    await expect(level(page, 16)).toHaveText(/35 %\s*In control/);

    await button(page, 'Override…').click();
    await expect(dialog.getByRole('option', { disabled: true })).toHaveText([/^1 /, /^2 /, /^6 /]);
    await expect(dialog).toContainText('does not allow the life-safety priorities');
    await fill(page, { Value: '72.5', Duration: '30m' });
    await expect(dialog.getByRole('status')).toContainText('At its end, priority 10 is released');
    await inspect(page, 'override');
    await submit(page, 'Override');
    await expect(level(page, 10)).toHaveText(/72.5 %\s*In control\s*ends\s*in (29|30) min/);
    await expect(dialog).toBeHidden();
    await inspect(page, 'object');

    await button(page, 'Release priority 10').click();
    await submit(page, 'Release');
    await expect(present(page)).toHaveText('35 %');
  });

  await test.step('another’s value is replaced only after a question', async () => {
    await button(page, 'Override…').click();
    await fill(page, { Value: '50', Priority: '16' });
    await submit(page, 'Override');
    await expect(dialog.getByRole('alert')).toContainText(/35 at priority 16, from another workstation.*35 returns/s);
    await inspect(page, 'question');
    expect(await site.net.at('campus', 'get', '/devices/ahu/analog-output-1:value')).toMatch(/^35 /);
    await submit(page, 'Override anyway');
    await expect(present(page)).toHaveText('50 %');
    await expect(dialog).toBeHidden();
  });

  await test.step('a state that a higher priority hides', async () => {
    await open(page, 'binary-output-1');
    await expect(present(page)).toHaveText('On');
    await button(page, 'Override…').click();
    await fill(page, { Value: 'Off', Priority: '8', Duration: 'No end' });
    await expect(dialog).toContainText('will hide this value');
    await submit(page, 'Override');
    await expect(dialog.getByRole('alert')).toContainText(/Not followed.*shows On.*hidden: priority 5/s);
    await inspect(page, 'hidden');
    await submit(page, 'Done');
    await expect(level(page, 8)).toHaveText(/Off\s*Release/);
  });

  await test.step('a value without a priority array', async () => {
    await open(page, 'multi-state-value-1');
    await button(page, 'Set…').click();
    await fill(page, { Value: 'Purge' });
    await submit(page, 'Set');
    await expect(present(page)).toHaveText('Purge');
  });

  await test.step('a door, once the site allows it', async () => {
    await open(page, 'access-door-1');
    await expect(page.getByRole('region', { name: 'Object', exact: true })).toContainText(
      /does not allow commands to doors.*Door\s*closed\s*Lock\s*locked/s,
    );
    await expect(button(page, 'Override…')).toBeDisabled();
    await inspect(page, 'door');

    await site.net.at('campus', 'set', '/devices/ahu:allow_doors', 'true');
    await button(page, 'Override…').click();
    const until = new Date(Date.now() + 5 * 86_400_000).toLocaleDateString('sv') + 'T12:00';
    await fill(page, { Value: 'unlock', Duration: 'until', Until: until });
    await submit(page, 'Override');
    await expect(level(page, 10).locator('time')).toHaveAttribute('datetime', new Date(until).toISOString());
    await expect(present(page)).toHaveText('unlock');
  });

  await test.step('the right on the object decides', async () => {
    const operator = await site.visit(`tree?path=${DEVICES}/ahu/analog-output-1`, 'operator');
    await button(operator, 'Override…').click();
    await fill(operator, { Value: '0', Priority: '1' });
    await submit(operator, 'Override');
    await expect(operator.getByRole('dialog').getByRole('alert')).toContainText(/life.safety/);
    await fill(operator, { Priority: 'As set for the device' });
    await submit(operator, 'Override');

    const viewer = await site.visit(`tree?path=${DEVICES}/ahu/analog-output-1`, 'viewer');
    await expect(level(viewer, 10)).toHaveText(/\s0 %\s*In control/);
    await expect(button(viewer, /Override|Release|Set…/)).toHaveCount(0);
  });

  await test.step('an output that is switched by hand', async () => {
    site.controllers.type('hand-switch');
    await open(page, 'analog-output-1');
    await button(page, 'Override…').click();
    await expect(dialog.getByRole('status')).toContainText('hand switch');
    await submit(page, 'Override');
    await expect(dialog.getByRole('alert')).toContainText(/Not followed.*hand switch/s);
  });
});

test('a mimic commands BACnet objects, and marks their overrides and alarms', async ({ site }) => {
  const [valve, fan] = ['/devices/ahu/analog-output-1', '/devices/ahu/binary-output-1'];
  const controls = (path: string) => [{ target: `${path}:write` }, { target: `${path}:release` }];
  const pins = [
    { label: 'Valve', variable: `${valve}:value`, x: 20, y: 20, controls: controls(valve) },
    { label: 'Fan', variable: `${fan}:value`, x: 50, y: 20, symbol: 'fan', controls: controls(fan) },
    { label: 'Return', variable: '/devices/ahu/analog-input-10:value', x: 80, y: 20 },
    { label: 'Updates', variable: '/devices/ahu/analog-input-10:updates', x: 80, y: 60 },
  ];
  const widgets = [
    { type: 'plan', width: 8, height: 8, path: '/dashboards/ahu/plan', pins },
    { type: 'value', title: 'State', width: 4, height: 3, variables: [`${fan}:text`] },
    { type: 'table', width: 4, height: 3, variables: [`${valve}:value`] },
    { type: 'command', width: 4, height: 2, target: `${valve}:write` },
  ];
  const image = btoa('<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 200 100"></svg>');
  await site.add('ahu', 1234);
  await site.net.at('campus', 'create', '/dashboards/ahu', 'dashboard', `widgets=${JSON.stringify(widgets)}`);
  await site.net.at('campus', 'create', '/dashboards/ahu/plan', 'site-plan', `image=${image}`);

  const page = await site.visit('dashboards?path=/sites/campus/dashboards/ahu');
  const dialog = page.getByRole('dialog');
  const pin = (name: string) => page.getByRole('group', { name, exact: true });
  const press = (label: string, name: string) => pin(label).getByRole('button', { name }).click();

  await test.step('a device alarm marks the present value only', async () => {
    await expect(pin('Return').getByRole('link')).toHaveAttribute('data-tone', /warning|error|critical/);
    await expect(pin('Updates').getByRole('link')).toHaveAttribute('data-tone', 'normal');
  });

  await test.step('a hidden override says so, and is marked once it is in control', async () => {
    await press('Fan', 'Write');
    await expect(dialog.getByLabel('Duration')).toHaveValue('1h');
    await fill(page, { Value: 'Off' });
    await expect(dialog).toContainText('will hide this value');
    await submit(page, 'Override');
    await expect(dialog.getByRole('alert')).toContainText(/hidden.*priority 5/s);
    await submit(page, 'Done');
    await expect(pin('Fan')).not.toContainText('Overridden');

    await press('Fan', 'Release');
    await expect(dialog).toContainText(/value Off\s+from priority 8/);
    await fill(page, { Priority: '5' });
    await submit(page, 'Release');
    await submit(page, 'Release anyway');
    await expect(dialog.getByRole('alert')).toContainText(/Confirmed.*protect equipment/s);
    await submit(page, 'Done');
    await expect(pin('Fan')).toContainText('Overridden');
    await expect(page.getByRole('region', { name: 'State' })).toContainText(/Off\s*Overridden/);
  });

  await test.step('an occupied priority is warned of, and a release ends the mark', async () => {
    await button(page, 'Write…').click();
    await fill(page, { Value: '60', Priority: '16' });
    await expect(dialog.getByRole('status')).toContainText(/replaces 35 at priority 16.*35 returns/s);
    await fill(page, { Priority: '8' });
    await submit(page, 'Override');
    await expect(pin('Valve')).toContainText(/60 %\s*Overridden/);
    await expect(page.getByRole('region', { name: 'Values' })).toContainText('Overridden');
    await inspect(page, 'mimic');

    await press('Valve', 'Release');
    await submit(page, 'Release');
    await expect(pin('Valve').getByRole('link')).toHaveText('Valve 35 %');
  });

  await site.net.topology('stop', 'campus');
  await expect(pin('Fan')).toContainText('Was overridden');
});

test('search and filter thousands of BACnet objects', async ({ site }) => {
  await site.add('tower', 2000, '5s');
  const page = await site.visit(`tree?path=${DEVICES}/tower`);

  await patiently(page.getByText('2,501 objects')).toBeVisible();
  await button(page, 'Next').click();
  await expect(rows(page).first()).toHaveText(/Room 101.*21 °C/s);
  await expect(rows(page).first()).toBeInViewport();

  await button(page, 'Bad').click();
  await patiently(names(page)).toHaveText(['Room 2500']);
  await button(page, 'Overridden').click();
  await expect(rows(page)).toHaveText([/Roof lights.*Priority 8, no end/s]);

  await button(page, 'All').click();
  await page.getByLabel('Search objects').fill('AI999');
  await expect(rows(page)).toHaveText([/Room 999.*21 °C/s]);
  await page.getByLabel('Search objects').clear();
  await page.getByLabel('Object type').selectOption('binary-output');
  await expect(names(page)).toHaveText(['Roof lights']);
  await expect(page.getByRole('progressbar')).toBeHidden();

  await test.step('behind a router, reading as many takes a while', async () => {
    await site.add('east', 3001);
    await go(page, `tree?path=${DEVICES}/east`);
    await patiently(page.getByRole('progressbar', { name: /Reading objects: [\d,]+ to go/ })).toBeVisible();
    await inspect(page, 'progress');
  });
});

test('add and discover BACnet devices that share an address', async ({ site }) => {
  const page = await site.visit('devices?site=/sites/campus');
  const dialog = page.getByRole('dialog');

  await button(page, 'Add device').first().click();
  await button(page, /^BACnet/).click();
  await fill(page, { Label: 'AHU', Instance: '1234', Address: site.address, Alarms: 'off' });
  await inspect(page, 'add');
  await submit(page, 'Add device');
  await expect(link(page, 'Supply air')).toBeVisible();
  await page.getByRole('link', { name: 'Close panel' }).click();

  await button(page, 'Scan').click();
  await submit(page, 'BACnet or one kind…');
  await dialog.getByLabel('Addresses').fill('127.0.0.1');
  await fill(page, { Kinds: 'bacnet', Port: site.address.split(':')[1] ?? '', BBMD: site.address });
  await inspect(page, 'discover');
  await submit(page, 'Scan');
  await expect(dialog.getByRole('status')).toContainText(/BBMD/i); // the router is none, and refuses
  await submit(page, 'Back');

  await fill(page, { BBMD: '' });
  await submit(page, 'Scan');
  await expect(button(page, 'Add 3 devices')).toBeVisible();
  await submit(page, 'Add device 3002');
  await expect(dialog.getByRole('row', { name: 'VAV west' })).toContainText(`${DEVICES}/VAV-west`);
  await inspect(page, 'discovered');
  expect(await site.net.at('campus', 'get', '/devices/VAV-west:instance')).toContain('3002');
  expect(await site.net.at('campus', 'find', '--kind', 'bacnet')).not.toContain('VAV-east');

  await submit(page, 'Add 2 devices');
  await expect(dialog.locator('.body').getByRole('link')).toHaveCount(4);
});
