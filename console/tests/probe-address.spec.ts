// "Add a probe" in a browser that reaches the node by a name, as one on another machine does.
import { expect, type Browser } from '@playwright/test';
import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';
import { join } from 'node:path';
import { button, fill, go, submit } from './fixtures';
import { launchOptions, Network } from './network';
import { test } from './story';

const HOST = 'hq.example.org';

const launch = launchOptions();
test.use({ launchOptions: { ...launch, args: [...launch.args, `--host-resolver-rules=MAP ${HOST} 127.0.0.1`] } });

async function freeAddress() {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  await once(server.close(), 'close');
  return `127.0.0.1:${port}`;
}

/** Opens the dialog at a node that has `accept_on_api` off, as it is after an upgrade. */
async function addProbe(network: Network, browser: Browser, node: string) {
  await network.at(node, 'set', '/links:accept_on_api', 'false');
  const baseURL = `https://${HOST}:${new URL(network.url(node)).port}`;
  const page = await network.signIn(browser, node, 'admin', { baseURL });
  await go(page, 'network');
  await button(page, 'Add a probe').first().click();
  await fill(page, { Name: 'Bremen' });
  return { page, baseURL, address: page.getByLabel('Address that the probe connects to') };
}

test('"Add a probe" offers the address in the browser', async ({ browser }, { outputDir }) => {
  const both = await freeAddress();
  const network = await Network.up(`
network: address
nodes:
  hq: {}
  one-port: {listeners: {api: "${both}", links: "${both}"}}
`);
  try {
    await test.step('once the node accepts links there', async () => {
      const { page, baseURL, address } = await addProbe(network, browser, 'hq');
      await expect(page.getByText(`does not accept links at ${baseURL}`)).toBeInViewport({ ratio: 1 });
      await expect(address).toHaveValue('');
      await page.screenshot({ path: join(outputDir, 'not-accepted.png') });
      await submit(page, 'Accept links at this address');
      await expect(address).toHaveValue(baseURL);
    });

    await test.step('at once, if the API and links share a port', async () => {
      const { page, baseURL, address } = await addProbe(network, browser, 'one-port');
      await expect(address).toHaveValue(baseURL);
      await expect(page.getByText('does not accept links')).toBeHidden();
      await page.screenshot({ path: join(outputDir, 'offered.png') });

      const request = page.waitForRequest(/invite_probe/);
      await submit(page, 'Create invitation');
      expect((await request).postDataJSON().texts.addresses).toBe(baseURL);
      await expect(page.getByText('Waiting for the probe to join')).toBeVisible();
    });
  } finally {
    await network.down();
  }
});
