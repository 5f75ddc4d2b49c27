// Consuming events from a broker.
import { createServer, type AddressInfo } from 'node:net';
import { button, expect, fill, submit, test } from './fixtures';

test('add a NATS source whose server hangs up', async ({ net, visit }) => {
  const server = createServer((socket) => socket.destroy());
  await new Promise<void>((listening) => server.listen(0, '127.0.0.1', listening));
  const address = `127.0.0.1:${(server.address() as AddressInfo).port}`;

  const page = await visit('devices');
  await button(page, 'Add device').first().click();
  await button(page, /^NATS/).click();
  await fill(page, { Label: 'Stream', Address: address, Stream: 'logs.berlin' });
  await submit(page, 'Add device');
  await expect(page.getByRole('dialog')).toContainText('without spaces, dots');
  await fill(page, { Stream: 'LOGS' });
  await submit(page, 'Add device');
  try {
    await expect(page.locator('.identity')).toContainText(/stream LOGS\s·\sgroup banyan/);
    await expect(page.getByRole('status').filter({ hasText: 'connecting to NATS' })).toBeVisible();
  } finally {
    server.close();
    await net.at('hq', 'remove', '/devices/stream');
  }
});
