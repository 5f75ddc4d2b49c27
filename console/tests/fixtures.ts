// One network for all stories: hq above north above berlin, hamburg directly below hq, and bremen
// and plant not linked yet. Each story makes what it needs under names of its own.
import { expect, type Page } from '@playwright/test';
import { Network } from './network';
import { test as base } from './story';

export const BERLIN = '/regions/north/sites/berlin';

const TOPOLOGY = `
network: stories
nodes:
  hq: {listeners: {http: auto}}
  north: {}
  bremen: {}
  plant: {}
  berlin:
    devices:
      /devices/pump: {kind: plant, type: pump, label: Intake pump, poll_interval: 1s}
    contexts:
      /alerts/hot: {kind: alert, watch: "/devices/*:setpoint", when: value > 80, severity: critical, message: "{label} is too hot"}
  hamburg:
    devices:
      /devices/meter: {kind: plant, type: meter, label: Harbour meter, poll_interval: 1s}
links:
  - {provider: north, consumer: hq, dials: provider, export: &all {paths: ["/**"], right: configure, secrets: true}, mount: /regions/north}
  - {provider: berlin, consumer: north, dials: provider, export: *all, mount: /sites/berlin}
  - {provider: hamburg, consumer: hq, dials: provider, export: *all, mount: /sites/hamburg}
users:
  hq:
    alice: [{pattern: "/**", right: configure}]
    tenant: [{pattern: "/sites/hamburg/**", right: view}]
`;

interface Fixtures {
  /** Signs in at hq and opens a view. */
  visit: (view: string, user?: string) => Promise<Page>;
}

export const test = base.extend<Fixtures, { net: Network }>({
  net: [
    // eslint-disable-next-line no-empty-pattern -- Playwright reads a fixture's needs from this pattern
    async ({}, use) => {
      const network = await Network.up(TOPOLOGY);
      await use(network);
      await network.down();
    },
    { scope: 'worker', timeout: 180_000 },
  ],
  visit: async ({ browser, net }, use) => {
    await use(async (view, user) => {
      const page = await net.signIn(browser, 'hq', user);
      // The page only learns that a request failed. The reason helps when a story fails with it.
      page.on('requestfailed', (request) => {
        const reason = request.failure()?.errorText;
        if (reason !== 'net::ERR_ABORTED') console.log(`${request.method()} ${request.url()}: ${reason}`);
      });
      await go(page, view);
      return page;
    });
    for (const context of browser.contexts()) await context.close();
  },
});

export const go = (page: Page, view: string) => page.goto(`${page.url().split('#')[0]}#/${view}`);

export const button = (page: Page, name: string | RegExp) => page.getByRole('button', { name, exact: true });

/** Fills the open dialog's fields by their captions, and unfolds them if necessary. */
export async function fill(page: Page, fields: Record<string, string>): Promise<void> {
  for (const [caption, value] of Object.entries(fields)) {
    const control = page.getByRole('dialog').getByLabel(caption, { exact: true });
    if (await control.evaluate((element) => Boolean(element.closest('details:not([open])'))))
      await page
        .getByRole('dialog')
        .getByText(/more settings$/)
        .click();
    if (await control.evaluate((element) => element.tagName === 'SELECT')) await control.selectOption(value);
    else await control.fill(value);
  }
}

export async function submit(page: Page, name: string): Promise<void> {
  await page.getByRole('dialog').getByRole('button', { name, exact: true }).click();
}

/** Waits for the panel that opens on a context once it is added, and closes it. */
export async function closeAdded(page: Page): Promise<void> {
  await page.getByLabel('Close panel').click();
}

/** Makes a device at berlin pass its limit, and returns the alert's row. */
export async function overheat(net: Network, page: Page, name: string, label: string) {
  await net.at('berlin', 'create', `/devices/${name}`, 'simulator', '--label', label);
  await expect(() => net.at('berlin', 'set', `/devices/${name}:setpoint`, '91')).toPass();
  const row = page.getByRole('row').filter({ hasText: `${label} is too hot` });
  await expect(row).toBeVisible();
  return row;
}

/** What the owner of an alert knows of it. */
export async function atOwner(net: Network, message: string): Promise<Record<string, unknown> | undefined> {
  const lines = (await net.at('berlin', 'alerts', '--json')).split('\n').filter(Boolean);
  return lines.map((line) => JSON.parse(line)).find((alert) => alert.message === message);
}

export { expect };
