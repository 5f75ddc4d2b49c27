import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { inspect } from './accessible';
import { button, expect, fill, go, submit, test } from './fixtures';
import { Network } from './network';

const CLOUD = `
network: cloud
nodes:
  front: {}
  w1: {contexts: {/system: {tenant_worker: true}}}
links:
  - {provider: w1, consumer: front, dials: provider, export: {paths: ["/**"], right: configure, secrets: true}, mount: /workers/w1}
`;
const HOME = '/workers/w1/tenants/acme';

test('a tenant on a worker sees paths from its home, and sets up a rota', async ({ browser }) => {
  const net = await Network.up(CLOUD);
  try {
    const password = await net.at('front', 'tenants', 'add', 'acme', '--label', 'Acme Water');
    writeFileSync(join(net.dir, 'secrets', 'front.acme.admin'), password);
    const run = (...args: string[]) => net.at('front', '--user', 'acme.admin', ...args);
    await run('create', `${HOME}/devices/pump`, 'simulator');
    await run('create', `${HOME}/alerts/hot`, 'alert', 'watch=/devices/*:setpoint', 'when=value > 90');
    await run(
      'create',
      `${HOME}/channels/mail`,
      'email',
      'server=127.0.0.1:1',
      'from=a@example.com',
      'to=b@example.com',
    );
    await expect(() => run('set', `${HOME}/devices/pump:setpoint`, '91')).toPass();

    const page = await net.signIn(browser, 'front', 'acme.admin');
    const showsNoHome = async (name: string) => {
      await inspect(page, `tenant ${name}`);
      expect.soft(await page.locator('body').innerText(), name).not.toMatch(/tenants|workers|\bw1\b/);
    };

    await go(page, 'alerts');
    await page.getByRole('row').filter({ hasText: '/devices/pump:setpoint' }).click();
    await expect(page.getByText('/devices/pump', { exact: true })).toBeVisible();
    await showsNoHome('alert');

    await go(page, `tree?path=${HOME}/alerts/hot&tab=settings`);
    await expect(page.getByRole('navigation', { name: 'Path', exact: true })).toHaveText('/alerts/hot');
    await expect(page.getByLabel('Watch', { exact: true })).toHaveValue('/devices/*:setpoint');
    await expect(page.getByText('matches 1 variable: /devices/pump:setpoint')).toBeVisible();
    await showsNoHome('tree');

    for (const view of ['situation', 'devices', 'events', 'definitions', 'coverage']) {
      await go(page, view);
      await expect(page.getByRole('main')).toContainText(/pump|hot|1 device/i);
      await showsNoHome(view);
    }

    await go(page, 'oncall');
    await button(page, 'Add rota').click();
    await fill(page, { 'Users, in turn': 'acme.admin' });
    await fill(page, { 'Mail address of acme.admin': 'admin@example.com' });
    await submit(page, 'Save');
    await expect(page.getByRole('navigation', { name: 'Rotas' })).toContainText('acme.admin');
    await showsNoHome('rota');

    await go(page, 'routes');
    await expect(page.getByRole('cell', { name: '/rotas/on-call' })).toBeVisible();
    await button(page, 'Add route').click();
    await expect(page.getByRole('option', { name: 'acme.admin (user)' }).first()).toBeAttached();
    await expect(page.getByRole('option', { name: 'On call (rota)' }).first()).toBeAttached();
    await showsNoHome('route');
  } finally {
    await net.down();
  }
});

test('the provider moves a tenant to another worker', async ({ browser }) => {
  const second = CLOUD.replace(/^.*w1.*$/gm, (line) => `${line}\n${line.replaceAll('w1', 'w2')}`);
  const net = await Network.up(second);
  try {
    await net.at(
      'front',
      'tenants',
      'add',
      'acme',
      '--label',
      'Acme Water',
      '--worker',
      'w1',
      '--allow',
      '10.1.0.0/16',
    );
    const page = await net.signIn(browser, 'front', 'admin');
    await go(page, 'tenants');
    await button(page, 'Actions for Acme Water').click();
    await button(page, 'Move to another worker').click();
    await expect(page.getByText(/may be other equipment at w2/)).toBeVisible();
    await expect(button(page, 'Move tenant')).toBeDisabled();

    await page.getByLabel(/are the same equipment/).check();
    await expect(page.getByText(`${HOME} becomes /workers/w2/tenants/acme`)).toBeVisible();
    await inspect(page, 'tenant move');
    await button(page, 'Move tenant').click();
    await expect(page.getByText('Acme Water has moved to w2.')).toBeVisible({ timeout: 90_000 });
  } finally {
    await net.down();
  }
});
