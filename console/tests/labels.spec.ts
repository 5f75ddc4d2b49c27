import { expect } from '@playwright/test';
import { go } from './fixtures';
import { Network } from './network';
import { test } from './story';

const TOPOLOGY = `
network: labelled
nodes:
  hq: {contexts: {/system: {label: Head office}}}
  s7: {contexts: {/system: {label: مصفاة الشمال}, /queues/orders: {kind: queue, label: Work orders}}}
links:
  - {provider: s7, consumer: hq, dials: provider, export: {paths: ["/**"], right: configure}, mount: /sites/s7}
`;

test('nodes are named by their labels', async ({ browser }) => {
  const net = await Network.up(TOPOLOGY);
  try {
    const page = await net.signIn(browser, 'hq');
    const main = page.getByRole('main');
    await expect(page.getByRole('banner')).toContainText('Head office');
    for (const view of ['certificates', 'fleet', 'queues']) {
      await go(page, view);
      await expect(main.getByRole('heading', { name: new RegExp(`^${view}`, 'i') })).toBeVisible();
      await expect(main.getByRole('row').filter({ hasText: 'مصفاة الشمال' })).toBeVisible();
    }
    await main.getByRole('link', { name: 'Work orders' }).click();
    await expect(main.getByRole('heading', { name: 'Work orders' })).toBeVisible();
    await net.topology('stop', 's7');
    await go(page, 'events');
    await expect(main).toContainText('No answer from مصفاة الشمال');
    await expect(main.getByRole('gridcell', { name: 'Head office', exact: true }).first()).toBeVisible();
    await page.context().close();
  } finally {
    await net.down();
  }
});

const UNLABELLED = `
network: unlabelled
nodes:
  hq: {}
  probe:
    contexts:
      /alerts/named: {kind: alert, watch: "/system:name", when: value != "", message: The node has a name}
links:
  - {provider: probe, consumer: hq, dials: provider, export: {paths: ["/**"], right: configure}, mount: /sites/probe}
`;

test("a probe's alert about itself is not said to be about this node", async ({ browser }) => {
  const net = await Network.up(UNLABELLED);
  try {
    const page = await net.signIn(browser, 'hq');
    await go(page, 'alerts');
    const row = page.getByRole('row').filter({ hasText: 'The node has a name' });
    await expect(row).toContainText('probe · The node');

    const alerts = (await net.at('hq', 'alerts', '--json')).split('\n');
    const { id } = JSON.parse(alerts.find((line) => line.includes('The node has a name')) ?? '');
    await go(page, `alert?id=${encodeURIComponent(id)}`);
    await expect(page.getByText('The node at probe')).toBeVisible();
    await page.context().close();
  } finally {
    await net.down();
  }
});
