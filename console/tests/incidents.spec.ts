// Incidents: from being paged on a phone to the review, at a desk, and while a site is cut off.
import { type BrowserContextOptions, type Page } from '@playwright/test';
import axe from 'axe-core';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { resolve } from 'node:path';
import { createInterface } from 'node:readline';
import { button, expect, fill, go, submit } from './fixtures';
import { Network } from './network';
import { test as base } from './story';

const PHONE = { viewport: { width: 375, height: 740 }, deviceScaleFactor: 2, isMobile: true, hasTouch: true };
const SMTPD = resolve(import.meta.dirname, '../../server/internal/alerting/notify/testdata/smtpd.py');

const TOPOLOGY = `
network: incidents
nodes:
  hq: {}
  berlin:
    devices:
      /devices/boiler: {kind: simulator, label: Boiler 2, poll_interval: 1s}
      /devices/loop: {kind: simulator, label: Heating loop east, poll_interval: 1s}
    contexts:
      /alerts/hot: {kind: alert, watch: "/devices/*:setpoint", when: value > 80, severity: critical, message: "{label} is too hot"}
      /procedures/overheating:
        kind: procedure
        steps: |
          Check that the plant room is clear
          Turn the boiler down => set /devices/boiler:setpoint 55
          Inspect the relief valve
  hamburg: {}
links:
  - {provider: berlin, consumer: hq, dials: provider, export: &all {paths: ["/**"], right: configure}, mount: /sites/berlin}
  - {provider: hamburg, consumer: hq, dials: provider, export: *all, mount: /sites/hamburg}
users:
  hq:
    alice: [{pattern: "/**", right: operate}]
    harbour: [{pattern: "/sites/hamburg/**", right: view}]
  berlin:
    bob: [{pattern: "/**", right: operate}]
`;

interface Fixtures {
  net: Network;
  /** Signs in at hq. A script error fails the story. */
  signIn: (user: string, options?: BrowserContextOptions) => Promise<Page>;
  /** Waits for a mail about the boiler, and returns its link to the console. */
  mailedLink: () => Promise<string>;
}

const test = base.extend<Fixtures>({
  // eslint-disable-next-line no-empty-pattern -- Playwright reads a fixture's needs from this pattern
  net: async ({}, use) => {
    const network = await Network.up(TOPOLOGY);
    await use(network);
    await network.down();
  },
  mailedLink: async ({ net }, use) => {
    const server = spawn('/usr/bin/python3', [SMTPD, 'none', '', '']);
    const lines = createInterface({ input: server.stdout })[Symbol.asyncIterator]();
    const next = async () => JSON.parse((await lines.next()).value ?? '');
    try {
      const mailbox = [`server=127.0.0.1:${await next()}`, 'tls=none', 'from=hq@example.com', 'to=oncall@example.com'];
      await net.at('hq', 'create', '/channels/phone', 'email', ...mailbox);
      await net.at('hq', 'create', '/routes/phone', 'route', 'channel=/channels/phone', 'paths=/**/boiler');
      await use(async () => /href="([^"]+#\/[^"]+)"/.exec((await next()).html)?.[1] ?? '');
    } finally {
      server.kill();
    }
  },
  signIn: async ({ net, browser }, use) => {
    await use((user, options) => net.signIn(browser, 'hq', user, options));
    for (const context of browser.contexts()) await context.close();
  },
});

const region = (page: Page, name: string) => page.getByRole('region', { name, exact: true });
const heading = (page: Page) => page.locator('article > header');
const noteBox = (page: Page) => page.getByRole('textbox', { name: 'Note' });
const entry = (page: Page, hasText: string | RegExp) =>
  region(page, 'Timeline').getByRole('listitem').filter({ hasText });

const heat = (net: Network, device: string, value: number) =>
  expect(() => net.at('berlin', 'set', `/devices/${device}:setpoint`, String(value))).toPass();

const open = async (net: Network, node: string, ...args: string[]): Promise<string> =>
  JSON.parse(await net.at(node, 'incidents', 'open', ...args, '--json')).id;

async function choose(page: Page, action: string) {
  await button(page, 'More actions').click();
  await button(page, action).click();
}

/** In both themes: keeps a picture, and checks that the page is accessible and not too wide. */
async function look(page: Page, name: string) {
  await page.evaluate(axe.source);
  for (const colorScheme of ['light', 'dark'] as const) {
    await page.emulateMedia({ colorScheme, reducedMotion: 'reduce' });
    await page.screenshot({ path: test.info().outputPath(`${name}-${colorScheme}.png`) });
    const { violations } = await page.evaluate(() => (globalThis as unknown as { axe: typeof axe }).axe.run());
    const serious = violations.filter((v) => v.impact === 'serious' || v.impact === 'critical');
    expect.soft(serious.map((v) => `${name}, ${colorScheme}, ${v.id}: ${v.nodes[0]?.html}`)).toEqual([]);
  }
  const overflows = await page
    .locator('nav, .scroll')
    .evaluateAll((all) => all.some((e) => e.scrollWidth > e.clientWidth));
  expect.soft(overflows, name).toBe(false);
}

/** Downloads the review, and returns its text. */
async function reviewOf(page: Page, click: () => Promise<void>): Promise<string> {
  const file = test.info().outputPath('review.pdf');
  const [download] = await Promise.all([page.waitForEvent('download'), click()]);
  await download.saveAs(file);
  return execFileSync('pdftotext', ['-raw', file, '-'], { encoding: 'utf8' }).replace(/\s+/g, ' ');
}

test('an incident, from the page on a phone to its review', async ({ net, signIn, mailedLink }) => {
  test.slow();
  const policy = [
    'definitions=/alerts/hot',
    'group_by=site',
    'title=Overheating in the plant room',
    'procedure=/procedures/overheating',
  ];
  await net.at('berlin', 'create', '/incident-policies/plant', 'incident-policy', ...policy);
  const page = await signIn('alice', { ...PHONE, timezoneId: 'Asia/Tokyo' });
  await heat(net, 'boiler', 96);
  await page.goto(await mailedLink());
  await heat(net, 'loop', 84);
  await expect(region(page, 'Incident')).toContainText('2 active alerts');
  await look(page, 'alert');

  await region(page, 'Incident').getByRole('link').tap();
  await expect(heading(page)).toContainText(/Critical\s*Open.*Overheating in the plant room.*Nobody/s);
  await expect(button(page, 'Acknowledge')).toBeInViewport({ ratio: 1 });
  await expect(entry(page, /Raised .*phone/)).toHaveCount(1);
  await look(page, 'open');
  await button(page, 'Acknowledge').tap();
  await expect(heading(page)).toContainText(/Acknowledged.*Owner\s*alice/s);

  // The note arrives, but its answer is lost and the phone reloads the page.
  const note = 'The caretaker is on the way. Pressure is <3 bar and steady.';
  await button(page, 'Write a note').tap();
  await expect(noteBox(page)).toBeInViewport();
  await page.keyboard.insertText(note);
  await page.route(
    '**/actions',
    async (route) => {
      await route.fetch({ headers: { ...(await route.request().allHeaders()), 'sec-fetch-site': 'same-origin' } });
      await route.abort();
    },
    { times: 1 },
  );
  await button(page, 'Add note').tap();
  await expect(page.getByRole('alert')).toContainText('did not answer');
  await expect(entry(page, note)).toHaveCount(1);
  await page.reload();
  await expect(noteBox(page)).toHaveValue(note);
  await button(page, 'Add note').tap();
  await expect(noteBox(page)).toHaveValue('');

  await page.getByRole('checkbox', { name: 'plant room is clear' }).tap();
  await expect(page.getByRole('checkbox', { name: 'plant room is clear' })).toBeChecked();
  await button(page, 'Run step 2').tap();
  await expect(page.getByRole('dialog')).toContainText(/devices\/boiler:setpoint 55.*at berlin/s);
  await look(page, 'command');
  expect(await net.at('berlin', 'get', '/devices/boiler:setpoint')).toContain('96');
  await submit(page, 'Run');
  await expect(region(page, 'Procedure')).toContainText(/2 of 3 done.*Done by alice/s);
  await expect(region(page, 'Alerts')).toContainText('1 of 2 ended');
  await expect(entry(page, note)).toHaveCount(1);

  const id = page.url().split('id=')[1] ?? '';
  await net.at(
    'berlin',
    '--user',
    'bob',
    'incidents',
    'note',
    id,
    'On site. The mixing valve of the east loop is stuck open.',
  );
  await entry(page, 'mixing valve').scrollIntoViewIfNeeded();
  await look(page, 'working');
  const desk = await signIn('alice');
  await desk.goto(page.url());
  await expect(entry(desk, /Raised .*phone/)).toHaveCount(1);
  await look(desk, 'incident');
  await desk.close();

  await button(page, 'Mark mitigated…').tap();
  await submit(page, 'Mark mitigated');
  await heat(net, 'loop', 50);
  await expect(region(page, 'Alerts')).toContainText('2 of 2 ended');
  await button(page, 'Resolve…').tap();
  await fill(page, { Comment: 'Valve freed' });
  await submit(page, 'Resolve');
  await expect(heading(page)).toContainText(/Resolved\s*after/);
  await heading(page).scrollIntoViewIfNeeded();
  await look(page, 'resolved');

  const review = await reviewOf(page, () => button(page, 'Download review').tap());
  for (const fact of [
    'Asia/Tokyo',
    'Boiler 2 at berlin: setpoint',
    note,
    'bob@berlin',
    'Valve freed',
    'phone',
    'not done',
  ])
    expect(review).toContain(fact);
  expect(review).toMatch(/Time to acknowledge \d.*Time to mitigate \d.*Time to resolve \d/);
  expect(review).not.toContain('Incomplete');
  expect(await net.at('hq', 'incidents', 'review', id)).toContain(note);
  await expect(net.at('hq', '--user', 'harbour', 'incidents', 'review', id)).rejects.toThrow(/no incident|not found/);
});

test('an incident is worked on both sides of a cut link', async ({ net, signIn }) => {
  const id = await open(net, 'berlin', 'Flooded basement', '--procedure', 'overheating');
  const page = await signIn('alice', PHONE);
  await region(page, 'Incidents').getByRole('link', { name: 'Flooded basement' }).tap();
  await expect(button(page, 'Run step 2')).toBeEnabled();

  await net.at('berlin', 'set', '/links/hq:enabled', 'false');
  await expect(heading(page)).toContainText('Open, last known');
  await expect(button(page, 'Run step 2')).toBeDisabled();
  await button(page, 'Acknowledge').tap();
  await expect(heading(page)).toContainText('Acknowledged, pending');
  await look(page, 'cut');
  await noteBox(page).fill('Fire brigade called');
  await button(page, 'Add note').tap();
  await expect(entry(page, 'Fire brigade')).toContainText('Pending');
  await entry(page, 'acknowledged the incident').scrollIntoViewIfNeeded();
  await expect(page.getByText('berlin cannot be reached')).toBeInViewport();
  await look(page, 'pending');
  await button(page, 'More actions').tap();
  await look(page, 'menu');
  expect(await reviewOf(page, () => button(page, 'Download review').tap())).toMatch(
    /No answer from berlin.*Fire brigade called pending/,
  );

  await go(page, 'incidents');
  await expect(page.getByRole('main')).toContainText(/berlin cannot be reached.*last known/s);
  await look(page, 'list');
  await page.goBack();

  await net.at('berlin', '--user', 'bob', 'incidents', 'note', id, 'Pump 2 isolated');
  await net.at('berlin', '--user', 'bob', 'incidents', 'resolve', id);
  const written = Date.parse((await entry(page, 'Fire brigade').locator('time').getAttribute('datetime')) ?? '');
  await expect.poll(() => Date.now() - written, 'long enough to count as late').toBeGreaterThan(5000);
  await net.at('berlin', 'set', '/links/hq:enabled', 'true');
  await expect(entry(page, 'Fire brigade')).toContainText(/Arrived .* later/);
  await expect(entry(page, 'Pump 2 isolated')).toContainText('bob@berlin');
  await expect(entry(page, 'acknowledged the incident')).toContainText('Overruled');
  await expect(page.getByRole('main')).not.toContainText(/pending|last known/i);
  await entry(page, 'Overruled').scrollIntoViewIfNeeded();
  await look(page, 'healed');

  await page.route('**/api/v1/incidents/*', (route) => route.abort());
  await expect(page.getByText('This may be out of date')).toBeInViewport();
});

test('incidents are opened from alerts, merged and shown on the wall', async ({ net, signIn, browser }) => {
  const page = await signIn('admin');
  await heat(net, 'boiler', 96);
  await heat(net, 'loop', 84);
  await expect(region(page, 'Open alerts')).toContainText('east is too hot');
  await expect(region(page, 'Incidents')).toHaveCount(0);

  await go(page, 'alerts?q=too hot');
  await page.getByRole('row').getByText('Boiler 2 is too hot').click();
  await button(page, 'Open incident…').click();
  await fill(page, { Title: 'District heating <b>fails</b>' });
  await look(page, 'opening');
  await submit(page, 'Open incident');
  await expect(heading(page)).toContainText(/Critical.*District heating <b>fails<\/b>/s);

  await go(page, 'alerts?q=too hot');
  for (const hasText of ['Boiler 2 is', 'east is'])
    await page.getByRole('row').filter({ hasText }).getByRole('checkbox').first().check();
  await button(page, 'Add to incident…').click();
  await page.getByRole('radio', { name: 'District heating' }).check();
  await submit(page, 'Add');
  await expect(region(page, 'Alerts')).toContainText('0 of 2 ended');

  await choose(page, 'Change title…');
  await fill(page, { Title: 'District heating fails' });
  await submit(page, 'Save');
  await choose(page, 'Assign…');
  await fill(page, { Owner: 'alice' });
  await submit(page, 'Assign');
  await choose(page, 'Change severity…');
  await page.getByRole('combobox', { name: 'Severity' }).selectOption('error');
  await submit(page, 'Save');
  await expect(heading(page)).toContainText(/Error.*District heating fails.*alice/s);

  await open(net, 'hamburg', 'No heat at the harbour');
  await choose(page, 'Merge…');
  await page.getByRole('radio', { name: 'No heat' }).check();
  await submit(page, 'Merge');
  await expect(entry(page, 'In No heat at the harbour')).not.toHaveCount(0);
  await look(page, 'merged');

  const confined = await signIn('harbour');
  await expect(region(confined, 'Incidents').getByRole('listitem')).toHaveText([/No heat/]);
  await region(confined, 'Incidents').getByRole('link', { name: 'No heat' }).click();
  await expect(confined.getByRole('main')).toContainText('needs the right to operate');
  await expect(noteBox(confined)).toHaveCount(0);
  await confined.goto(page.url());
  await expect(confined.getByRole('main')).toContainText('Not found');
  await confined.close();

  await button(page, 'Separate…').click();
  await submit(page, 'Separate');
  await expect(region(page, 'Included incidents')).toHaveCount(0);

  const flood = await open(net, 'berlin', 'Flooded basement', '--severity', 'critical');
  const site = await net.signIn(browser, 'berlin', 'bob');
  await go(site, `incident?id=${flood}`);
  await choose(site, 'Attach a procedure…');
  await site.getByRole('combobox', { name: 'Procedure' }).selectOption('overheating');
  await submit(site, 'Attach');
  await expect(region(site, 'Procedure')).toContainText('0 of 3 done');
  await choose(site, 'Escalate…');
  await submit(site, 'Escalate');
  await go(page, 'situation');
  await expect(region(page, 'Incidents')).toContainText('Escalated to here');
  await site.close();
  await look(page, 'situation');

  await go(page, 'incidents');
  await expect(page.getByRole('main').getByRole('listitem')).toHaveCount(3);
  await look(page, 'incidents');
  await page.getByLabel('Filter incidents').fill('alice');
  await expect(page.getByRole('main').getByRole('listitem')).toHaveText([/District heating/]);

  const link = /https:\S+/.exec(await net.at('hq', 'displays', 'add', 'lobby', '--path', '/sites/berlin'))?.[0] ?? '';
  const wall = await browser.newPage({ ignoreHTTPSErrors: true, viewport: { width: 1920, height: 1080 } });
  await wall.goto(link);
  await expect(region(wall, 'Incidents')).toContainText('Flooded basement');
  await expect(region(wall, 'Incidents')).not.toContainText('No heat');
  await look(wall, 'wall');
});

/** As much of Redmine as one ticket with one comment needs. */
function redmine() {
  const journals = [{ id: 1, user: { name: 'Facilities' }, notes: 'A plumber is booked', created_on: new Date() }];
  const issue = { id: 4711, status: { name: 'In Progress' }, journals };
  const answer = JSON.stringify({ issues: [], total_count: 0, issue });
  return createServer((_, response) => response.setHeader('Content-Type', 'application/json').end(answer))
    .listen(0, '127.0.0.1')
    .unref();
}

test('set up a procedure, a policy and a desk, and hand an incident over', async ({ net, signIn }) => {
  const desk = redmine();
  await once(desk, 'listening');
  const url = `http://127.0.0.1:${(desk.address() as AddressInfo).port}`;
  const page = await signIn('admin');
  const add = async (section: string, noun: string, fields: Record<string, string>) => {
    await go(page, `${section}`);
    await button(page, `Add ${noun}`).first().click();
    await fill(page, fields);
    if (section === 'desks') await page.getByRole('dialog').getByLabel('Automatic').uncheck();
    await look(page, section);
    await submit(page, `Add ${noun}`);
    await expect(page.getByRole('dialog')).toHaveCount(0);
  };
  await add('procedures', 'procedure', {
    Name: 'heating',
    Steps: 'Call the caretaker\nTurn it down => set {path}:setpoint 55',
  });
  await add('incident-policies', 'incident policy', {
    Name: 'plant',
    Paths: '/sites/berlin/devices',
    Procedure: '/procedures/heating',
  });
  await add('desks', 'service desk', { Name: 'helpdesk', Preset: 'redmine', URL: url, Token: 'key', Project: 'plant' });
  await net.at('hq', 'set', '/desks/helpdesk:priorities', 'none');
  await net.at('hq', 'set', '/desks/helpdesk:poll_interval', '1s');

  await heat(net, 'boiler', 96);
  await go(page, 'incidents');
  await page.getByRole('link', { name: 'Boiler 2 is too hot' }).click({ timeout: 90_000 });
  await expect(region(page, 'Procedure')).toContainText('set /sites/berlin/devices/boiler:setpoint 55');
  await choose(page, 'Hand over to a desk…');
  await page.getByRole('radio', { name: 'helpdesk' }).check();
  await submit(page, 'Hand over');
  await expect(heading(page).getByRole('link', { name: '4711' })).toHaveAttribute('href', `${url}/issues/4711`);
  await expect(entry(page, 'plumber')).toContainText(/Facilities.*Service desk/s);
  await look(page, 'ticket');
  desk.close();
});
