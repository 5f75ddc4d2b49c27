// A node for one story alone, for stories that any other open alert would disturb.
import { expect, type Page } from '@playwright/test';
import { Network } from './network';
import { test as base } from './story';

const TOPOLOGY = `
network: solo
nodes:
  hq:
    contexts:
      /alerts/hot: {kind: alert, watch: "/devices/*:setpoint", warning_at: 80, critical_at: 90, message: "{name} is hot"}
      /alerts/cold: {kind: alert, watch: "/devices/*:setpoint", when: value == 1, severity: error, message: "{name} is cold"}
users:
  hq:
    alice: [{pattern: "/**", right: configure}]
`;

/** A busy machine raises the node's built-in alerts, which would disturb the story. */
async function withoutBuiltInAlerts(net: Network) {
  const lines = (await net.at('hq', 'find', '--kind', 'alert', '--json')).split('\n').filter(Boolean);
  for (const { path } of lines.map((line) => JSON.parse(line)))
    if (!/\/(hot|cold)$/.test(path)) await net.at('hq', 'set', `${path}:enabled`, 'false');
}

export const test = base.extend<{ own: Network; alice: Page }>({
  // eslint-disable-next-line no-empty-pattern -- Playwright reads a fixture's needs from this pattern
  own: async ({}, use) => {
    const network = await Network.up(TOPOLOGY);
    try {
      await withoutBuiltInAlerts(network);
      await use(network);
    } finally {
      await network.down();
    }
  },
  alice: async ({ own, browser }, use) => {
    const page = await own.signIn(browser, 'hq', 'alice');
    await use(page);
    await page.context().close();
  },
});

export async function set(net: Network, name: string, value: number) {
  await expect(() => net.at('hq', 'set', `/devices/${name}:setpoint`, String(value))).toPass();
}

/** Adds a device. A value of 85 raises a warning, 1 an error and 95 a critical alert. */
export async function raise(net: Network, name: string, value: number) {
  await net.at('hq', 'create', `/devices/${name}`, 'simulator', 'poll_interval=1s');
  await set(net, name, value);
}
