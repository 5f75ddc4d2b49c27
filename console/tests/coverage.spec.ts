import { inspect } from './accessible';
import { button, expect, fill, go, submit } from './fixtures';
import { Network } from './network';
import { test } from './story';

const TOPOLOGY = `
network: coverage
nodes:
  hq: {}
  berlin:
    devices:
      /devices/pump: {kind: simulator, label: Intake pump}
      /devices/bench: {kind: simulator, label: Test bench}
links:
  - {provider: berlin, consumer: hq, dials: provider, export: {paths: ["/**"], right: configure}, mount: /sites/berlin}
users:
  hq:
    alice: [{pattern: "/**", right: configure}]
    leaver: [{pattern: "/**", right: configure}]
`;

let net: Network;
test.beforeEach(async () => (net = await Network.up(TOPOLOGY)));
test.afterEach(() => net.down());

test('find the holes from Situation, mend some and accept one', async ({ browser }) => {
  await net.at('hq', 'create', '/channels/ops', 'webhook', `url=${net.url('hq')}`);
  await expect.poll(() => net.at('hq', 'coverage', '--json')).toMatch(/"silent": ?2/);
  await expect(net.at('hq', 'coverage', '--check')).rejects.toThrow(/2 devices would reach nobody/);

  let page = await net.signIn(browser, 'hq', 'leaver');
  const hole = (text: string) => page.getByRole('listitem').filter({ hasText: text });
  const figure = () => page.getByRole('link', { name: /Holes in coverage/ });
  const act = (text: string, name: string) => hole(text).first().getByRole('button', { name }).click();

  await expect(figure()).toContainText('7 open');
  await inspect(page, 'situation');
  await figure().click();
  await expect(page.getByText('2 devices would fail unnoticed')).toBeVisible();
  await inspect(page, 'holes');

  await act('No route would take', 'Add route');
  await fill(page, { Label: 'All', Channel: '/channels/ops' });
  await submit(page, 'Add route');
  await expect(hole('No route would take')).toHaveCount(0);
  await net.at('hq', 'coverage', '--check');

  await act('history has no copy', 'Add history copy');
  await fill(page, { Label: 'Berlin' });
  await submit(page, 'Add history copy');
  await expect(hole('history has no copy')).toHaveCount(0);
  await page.context().close();

  await net.at('hq', 'users', 'stop', 'leaver');
  page = await net.signIn(browser, 'hq', 'alice');
  await go(page, 'coverage');
  await act('/routes/all has stopped', 'Take over');
  await submit(page, 'Take over');
  await expect(hole('/routes/all')).toHaveCount(0);

  await act('Only reachability', 'Accept…');
  await fill(page, { Reason: 'They are <b>simulated</b>' });
  await inspect(page, 'accept');
  await submit(page, 'Accept');
  await expect(hole('Only reachability')).toContainText('Reason: They are <b>simulated</b>');

  await go(page, 'coverage?show=devices');
  await expect(page.getByRole('row', { name: /Intake pump/ })).toContainText(/Accepted.*ops/);
  await inspect(page, 'devices');

  await page.setViewportSize({ width: 390, height: 844 });
  await go(page, 'situation');
  await expect(figure()).toContainText('3 open');
  await inspect(page, 'phone-situation');
  await figure().click();
  await act('Only reachability', 'Reopen');
  await submit(page, 'Reopen');
  await expect(button(page, 'Choose a value')).toBeVisible();
  await inspect(page, 'phone');
  await page.context().close();
});

test('equal holes are one row, and one click mends them at all sites', async ({ browser }) => {
  const sites = await Network.up(`
network: equal
nodes: {hq: {}, a: &site {devices: {/devices/pump: {kind: simulator, poll_interval: 1s}}}, b: *site}
links:
  - {provider: a, consumer: hq, dials: provider, export: &all {paths: ["/**"], right: configure}, mount: /sites/a}
  - {provider: b, consumer: hq, dials: provider, export: *all, mount: /sites/b}
`);
  try {
    await expect.poll(() => sites.at('hq', 'coverage', '--json')).toMatch(/"silent": ?2/);
    const page = await sites.signIn(browser, 'hq');
    await go(page, 'coverage');
    const hole = (text: string) => page.getByRole('listitem').filter({ hasText: text });
    await expect(hole('No route would take').getByRole('link')).toHaveText(['a', 'b']);
    await expect(hole('history has no copy')).toHaveText([/2 sites/]);
    await expect(page.getByRole('main')).not.toContainText('banyan ');
    await inspect(page, 'equal');

    await button(page, 'Add history copy').click();
    await submit(page, 'Add history copy');
    await expect(hole('history has no copy')).toHaveCount(0);
    await page.context().close();
  } finally {
    await sites.down();
  }
});
