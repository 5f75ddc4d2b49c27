import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { inspect } from './accessible';
import { button, expect, fill, go, submit, test } from './fixtures';
import { runProbeCommand } from './probe-command';

test('add a tenant, whose administrator adds a device, a user and a probe', async ({ net, visit }) => {
  const provider = await visit('tenants');
  await button(provider, 'Add tenant').click();
  await fill(provider, { Label: 'Acme Water', Name: 'acme', Devices: '2' });
  await submit(provider, 'Add tenant');
  writeFileSync(join(net.dir, 'secrets', 'hq.acme.admin'), await provider.getByTestId('password').innerText());
  await submit(provider, 'Done');

  const page = await visit('devices', 'acme.admin');
  await expect(page.getByText('No devices', { exact: true })).toBeVisible();
  await button(page, 'Add device').click();
  await expect(button(page, /^Simulator /)).toBeVisible();
  await expect(button(page, /^Host /)).toHaveCount(0);
  await button(page, /^Simulator /).click();
  await fill(page, { Label: 'Well' });
  await submit(page, 'Add device');
  await expect(provider.getByRole('row', { name: /Acme Water/ })).toContainText('1 of 2');

  await page.getByRole('link', { name: 'Settings' }).first().click();
  await expect(page.getByRole('heading', { name: 'Users and quotas' })).toBeVisible();
  await button(page, 'Users').click();
  await fill(page, { 'New user': 'bob' });
  await submit(page, 'Add user');
  await expect(page.getByRole('row', { name: /acme\.bob/ })).toContainText('Operate');
  await page.keyboard.press('Escape');

  await button(page, 'Probes').click();
  await fill(page, { 'New probe': 'Water plant' });
  await submit(page, 'Invite probe');
  await expect(page.getByTestId('probe command')).toBeVisible();
  await page.setViewportSize({ width: 390, height: 900 });
  await expect(button(page, 'Remove')).toBeInViewport({ ratio: 1 });
  await inspect(page, 'probes');
  const args = await runProbeCommand(page, net, 'plant');
  expect(args.join('|')).toBe('setup|-|--name|water-plant|--label|Water plant|--right|configure|--secrets');
  const probe = page.getByRole('dialog').getByRole('row', { name: /Water plant/ });
  await expect(probe).toContainText('Up');
  await probe.getByRole('button', { name: 'Add device' }).click();
  await button(page, /^Simulator /).click();
  await fill(page, { Label: 'Filter' });
  await submit(page, 'Add device');
  await expect(provider.getByRole('row', { name: /Acme Water/ })).toContainText('2 of 2');
  expect(await net.at('plant', 'ls', '/devices')).toContain('filter');

  await go(page, 'situation');
  expect((await page.waitForResponse(/v1\/incidents/)).status()).toBe(200);
  await expect(page.getByText('Incidents', { exact: true })).toHaveCount(0);

  await go(page, 'tenants');
  await button(page, 'Probes').click();
  await net.topology('stop', 'plant');
  await submit(page, 'New invitation');
  await expect(page.getByTestId('probe command')).toBeVisible();
  await net.topology('start', 'plant');
  expect(await runProbeCommand(page, net, 'plant')).toEqual(['join', '-']);
  await submit(page, 'Remove');
  await submit(page, 'Confirm');
  await expect(probe).toHaveCount(0);
  await net.at('hq', 'tenants', 'remove', 'acme');
});

test('a tenant opens an incident, and adds a policy', async ({ net, visit }) => {
  const password = await net.at('hq', 'tenants', 'add', 'initech');
  writeFileSync(join(net.dir, 'secrets', 'hq.initech.admin'), password.trim());
  await net.at('hq', 'create', '/tenants/initech/procedures/leak', 'procedure', 'steps=Close the valve');

  const page = await visit('incidents', 'initech.admin');
  await button(page, /^Open (an )?incident/)
    .first()
    .click();
  await fill(page, { Title: 'No water' });
  await page.getByLabel('Procedure').selectOption('leak');
  await submit(page, 'Open incident');
  await expect(page.getByText('Close the valve')).toBeVisible();

  await go(page, 'incident-policies');
  await button(page, 'Add incident policy').click();
  await fill(page, { Label: 'Pumps' });
  await submit(page, 'Add incident policy');
  await expect.poll(() => net.at('hq', 'ls', '/tenants/initech/incident-policies')).toContain('pumps');
  await net.at('hq', 'call', '/tenants/initech:delete', 'name=initech');
});
