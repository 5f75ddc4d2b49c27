// The forms of the drivers and channels that have settings of their own.
import { button, expect, fill, go, submit, test } from './fixtures';

test('add a push device and an XMPP channel', async ({ net, visit }) => {
  const page = await visit('devices');
  await button(page, 'Add device').click();
  await button(page, /^OPC UA /).click();
  await expect(page.getByLabel('Security', { exact: true })).toHaveValue('encrypt');
  await expect(page.getByLabel('Server fingerprint')).toBeVisible();
  await button(page, 'Change kind').click();
  await button(page, /^Push /).click();
  await fill(page, { Label: 'Kiln', 'Stale after': '10m' });
  await submit(page, 'Add device');
  await net.at('hq', 'call', '/devices/kiln:push', 'payload={"glaze":912.5}');
  await expect.poll(() => net.at('hq', 'get', '/devices/kiln/values:glaze').catch(String)).toContain('912.5');
  await net.at('hq', 'remove', '--below', '/devices/kiln');

  await go(page, 'channels');
  await button(page, 'Add channel').click();
  await button(page, /^XMPP /).click();
  await fill(page, { Label: 'Jabber', Username: 'banyan@example.org', To: 'ops@example.org' });
  await submit(page, 'Add channel');
  expect(await net.at('hq', 'get', '/channels/jabber:to')).toContain('ops@example.org');
  await net.at('hq', 'remove', '/channels/jabber');
});
