// Twelve ordinary tasks on an empty node, with every click and field counted.
import type { Locator, Page } from '@playwright/test';
import { join } from 'node:path';
import { inspect } from './accessible';
import { button, expect, fill, submit } from './fixtures';
import { Network } from './network';
import { Premises } from './premises';
import { runProbeCommand } from './probe-command';
import { backupSteps, dashboardSteps, openTab, openView, take, type Step } from './short-tasks';
import { test } from './story';

const premises = new Premises();
let net: Network;
let page: Page;

test.beforeAll(async ({ browser }) => {
  await premises.up();
  const before = process.env;
  process.env = { ...before, SSL_CERT_FILE: premises.trusted };
  net = await Network.up('network: new\nnodes: {hq: {}, bremen: {}}\n').finally(() => (process.env = before));
  page = await net.signIn(browser, 'hq');
});

test.afterAll(async () => {
  premises.down();
  await page.context().close();
  await net.down();
});

const click = (target: Locator) => () => target.click();
const press = (name: string | RegExp) => click(button(page, name));
const view = (name: string) => () => openView(page, name);
const tab = (name: string) => () => openTab(page, name);
const confirm = (name: string) => async () => {
  if (/channel|user|report|Save/.test(name)) await inspect(page, `first-${name.toLowerCase().replaceAll(' ', '-')}`);
  await submit(page, name);
};

/** A step for each field. Nothing that is typed may be a path, a pattern, an expression, cron or YAML. */
const enter = (fields: Record<string, string>) =>
  Object.entries(fields).map(([caption, text]) => async () => {
    const control = page.getByRole('dialog').getByLabel(caption, { exact: true });
    expect(text).not.toMatch(/^\/|[*<>={\n]|: /);
    await expect(control).toBeVisible();
    await fill(page, { [caption]: text });
  });

const monitor = (Address: string) => [
  press('Monitor something'),
  ...enter({ Address }),
  confirm('Detect'),
  confirm('Add device'),
];

async function expectMail(to: string, about: RegExp) {
  const received = () => premises.mails.filter((mail) => mail.includes(to)).join('\n');
  await expect.poll(received, { timeout: 400_000 }).toMatch(about);
}

test('the first hour takes at most 66 clicks and fields', async ({ browser }) => {
  test.setTimeout(900_000);
  const counts: Record<string, number> = {};
  const total = () => Object.values(counts).reduce((sum, count) => sum + count);
  const task = (name: string, ...steps: Step[]) =>
    test.step(name, async () => {
      counts[name] = await take(steps);
      await expect(page.getByRole('dialog')).toHaveCount(0);
    });

  await expect(page.getByRole('region', { name: 'Next steps' })).toBeVisible();
  await inspect(page, 'first-empty');
  await task('a website and its certificate', ...monitor(premises.addresses.website));
  await task(
    'mail when something breaks',
    press('Get alerts by mail'),
    ...enter({ Server: premises.addresses.mail, TLS: 'none', From: 'hq@example.org', To: 'team@example.org' }),
    confirm('Add mail channel'),
  );
  expect(total()).toBeLessThanOrEqual(12);

  await task('a switch', ...monitor(premises.addresses.switch));
  await task('a Linux host', ...monitor(premises.addresses.host));
  await task(
    'a threshold',
    click(page.getByRole('link', { name: 'Checks', exact: true })),
    click(page.getByRole('row', { name: /Filesystem.*90/ }).getByRole('button')),
    () => page.getByLabel('Warn above').fill('50'),
    ...enter({ For: '10s' }),
    confirm('Save'),
  );
  await task(
    'a probe',
    view('Sites'),
    press('Add a probe'),
    ...enter({ Name: 'bremen' }),
    confirm('Create invitation'),
    async () => {
      await runProbeCommand(page, net, 'bremen');
      await expect(page.getByText(/contexts mounted at/)).toBeVisible();
    },
    confirm('Done'),
  );

  let password = '';
  await task(
    'a colleague for one site',
    press('Add a colleague'),
    ...enter({ 'Full name': 'Operator' }),
    () => page.getByRole('combobox', { name: 'Where' }).selectOption('/sites/bremen'),
    confirm('Add user'),
    async () => {
      password = await page.getByTestId('password').innerText();
      await submit(page, 'Done');
    },
  );
  await task(
    'a rota',
    view('Notifications'),
    tab('On-call'),
    press('Add rota'),
    ...enter({ 'Add a user': 'admin', 'Mail address of admin': 'duty@example.org' }),
    ...enter({ 'Add a user': 'operator', 'Mail address of operator': 'operator@example.org' }),
    confirm('Save'),
  );
  await task('a dashboard', ...dashboardSteps(page, { '127.0.0.1': [/^Latency/, /^Status/, /^First byte/] }));
  await task(
    'a monthly report by mail',
    tab('Reports'),
    press('Mail monthly'),
    ...enter({ To: 'boss@example.org' }),
    confirm('Add report'),
  );
  await task('backups', press('Turn on backups'), ...backupSteps(page, join(premises.home, 'recovery.key')).slice(2));
  await expect(page.getByRole('region', { name: 'Next steps' })).toHaveCount(0);
  expect(premises.mails, 'setting up has alarmed nobody').toEqual([]);

  await test.step('each fault is mailed to the team and to whoever is on call', async () => {
    premises.ageCertificate();
    premises.stopFan();
    premises.freeBytes = 40e9; // beyond the new threshold, but not the usual one
    await expectMail('team@', /certificate/);
    premises.status = 502;
    await net.topology('stop', 'bremen');
    for (const to of ['team@', 'duty@'])
      for (const about of [/certificate/, /Fan 2/, /web1.*60/, /status.{1,20}502/, /bremen/])
        await expectMail(to, about);
  });

  const review = page.waitForEvent('download', { timeout: 120_000 });
  await task(
    'an incident to its review',
    view('Alerts'),
    click(page.getByRole('row').getByText(/Fan 2/).first()),
    press('Open incident…'),
    async () => {
      await submit(page, 'Open incident');
      await expect(page).toHaveTitle(/Incident ·/); // until then, the buttons are those of the alerts
    },
    press('Acknowledge'),
    press('More actions'),
    press('Resolve…'),
    confirm('Resolve'),
    press('Download review'),
  );
  expect((await review).suggestedFilename()).toMatch(/\.pdf$/);

  console.log(total(), 'clicks and fields:', counts);
  expect(Object.keys(counts)).toHaveLength(12);
  expect(total()).toBeLessThanOrEqual(66);

  await test.step('the report is scheduled, and goes to its address', async () => {
    expect(await net.at('hq', 'get', '/reports/availability-report:next_run')).toMatch(/^\d{4}-/);
    await net.at('hq', 'call', '/reports/availability-report:send');
    await expectMail('boss@', /\.pdf/);
  });

  await test.step('the colleague sees their site and who is on call, and no other device', async () => {
    const theirs = await browser.newPage({ ignoreHTTPSErrors: true });
    await theirs.goto(net.url('hq'));
    await theirs.getByLabel('User name').fill('operator');
    await theirs.getByLabel('Password').fill(password);
    await button(theirs, 'Sign in').click();
    const alerts = theirs.getByRole('region', { name: 'Open alerts' });
    await expect(alerts).toContainText('bremen');
    await expect(alerts).not.toContainText('Fan 2');
    await openView(theirs, 'On-call');
    await expect(theirs.getByRole('main')).toContainText('admin');
    await theirs.close();
  });
});
