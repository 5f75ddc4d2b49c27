// A site that links to headquarters moves below a region.
import { expect } from '@playwright/test';
import { inspect } from './accessible';
import { button, go, submit } from './fixtures';
import { Network } from './network';
import { test } from './story';

const TOPOLOGY = `
network: relink
nodes:
  hq:
    contexts:
      /channels/ops: {kind: webhook, url: "http://127.0.0.1:1/", enabled: false}
      /routes/kiel: {kind: route, channel: /channels/ops, paths: /sites/kiel}
  north: {}
  kiel: {}
links:
  - {provider: north, consumer: hq, dials: provider, export: {paths: ["/**"], right: administer}, mount: /regions/north}
  - {provider: kiel, consumer: hq, dials: provider, export: {paths: ["/**"], right: configure}, mount: /sites/kiel}
users:
  hq:
    nora: [{pattern: "/regions/north/**", right: operate}]
`;
const MOVED = '/regions/north/sites/kiel';

let net: Network;
test.beforeAll(async () => {
  net = await Network.up(TOPOLOGY);
});
test.afterAll(() => net.down());

test('move a site below a region', async ({ browser }) => {
  const page = await net.signIn(browser, 'hq');
  const dialog = page.getByRole('dialog');
  async function prepare() {
    await go(page, 'tree?path=/sites/kiel');
    await button(page, 'Actions').click();
    await button(page, 'Move below a region…').click();
    await expect(dialog).toContainText(`/sites/kiel becomes ${MOVED}`);
    await expect(dialog).toContainText('from none to operate');
    await inspect(page, 'form');
    await submit(page, 'Prepare move');
    await expect(dialog).toContainText('The move is waiting');
  }

  await prepare();
  await button(page, 'Done').click();
  await go(page, 'moves');
  await button(page, 'Cancel move').click();
  await expect(page.getByText('No site is moving.')).toBeVisible();

  await prepare();
  await inspect(page, 'command');
  const words = (await page.getByTestId('probe command').innerText()).split(' ');
  await net.at('kiel', 'join', words[1] ?? '', ...words.slice(-2));
  await expect(dialog).toContainText(`has moved to ${MOVED}`);
  await button(page, 'Done').click();
  await expect(page.getByRole('navigation', { name: 'Path' })).toHaveText(MOVED);
  await page.context().close();
});
