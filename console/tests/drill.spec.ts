import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';
import { inspect } from './accessible';
import { button, expect, go, submit } from './fixtures';
import { test } from './solo';

test('start a drill, see its delivery, and acknowledge it from its link', async ({ own, alice: page }) => {
  const received: { title: string; link: string }[] = [];
  const receiver = createServer(async (request, response) => {
    received.push((await json(request)) as (typeof received)[number]);
    response.end();
  }).listen(0, '127.0.0.1');
  try {
    await once(receiver, 'listening');
    const url = `http://127.0.0.1:${(receiver.address() as AddressInfo).port}`;
    await own.at('hq', 'set', '/alerts/device-down:enabled', 'true');
    await own.at('hq', 'create', '/devices/pump', 'simulator', '--label', 'Feed pump');
    await own.at('hq', 'create', '/channels/pager', 'webhook', `url=${url}`);
    await own.at('hq', 'create', '/routes/ops', 'route', 'channel=/channels/pager', 'escalate=15m /channels/pager');

    await go(page, 'tree?path=/devices/pump');
    await button(page, 'Drill').click();
    await inspect(page, 'start');
    await submit(page, 'Start drill');
    await expect(page.getByRole('dialog')).toContainText('Raised to pager: delivered');
    await expect(page.getByRole('dialog')).not.toContainText('Next:');
    await inspect(page, 'deliveries');
    await page.keyboard.press('Escape');

    expect(received[0]?.title).toMatch(/^\[DRILL\] .*Feed pump/);
    await go(page, received[0]?.link.split('#/')[1] ?? '');
    await button(page, 'Acknowledge').click();
    await expect(page.getByText(/Acknowledged by alice/)).toBeVisible();
    await inspect(page, 'acknowledged');
  } finally {
    receiver.close();
  }
});
