// A controller two tiers down that acknowledges every setpoint, and keeps it at 16 or above.
import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';
import { inspect } from './accessible';
import { BERLIN, button, expect, fill, go, submit, test } from './fixtures';

const PROFILE = 'kind: modbus\npoints: {setpoint: {register: 0, writable: true, confirm_within: 1s}}';

let setpoint = 20;
const controller = createServer((socket) =>
  socket
    .on('error', () => {})
    .on('data', (request: Buffer) => {
      const writes = request[7] === 6;
      if (writes) setpoint = Math.max(16, request.readUInt16BE(10));
      socket.write(
        writes ? request : Buffer.from([...request.subarray(0, 5), 5, request.readUInt8(6), 3, 2, 0, setpoint]),
      );
    }),
).unref();

test('learn that a controller has not followed a command', async ({ net, visit }) => {
  await once(controller.listen(0, '127.0.0.1'), 'listening');
  const address = `address=127.0.0.1:${(controller.address() as AddressInfo).port}`;
  await net.at('berlin', 'create', '/profiles/limited', 'device-profile', `source=${PROFILE}`);
  await expect(() => net.at('berlin', 'create', '/devices/heater', 'modbus', address, 'profile=limited')).toPass();
  const point = `${BERLIN}/devices/heater:setpoint`;
  await expect(async () => expect(await net.at('hq', 'get', point)).toContain('good')).toPass();

  await test.step('only --confirm changes the exit code', async () => {
    const { command } = JSON.parse(await net.at('hq', 'set', point, '12', '--json'));
    expect(command).toMatchObject({ outcome: 'not-followed', provisional: true, found: '16' });
    await expect(net.at('hq', 'set', point, '12', '--confirm')).rejects.toThrow('not followed: the device shows 16');
    await net.at('hq', 'set', point, '21', '--confirm');
  });

  const page = await visit(`tree?path=${BERLIN}/devices/heater&tab=values`);
  const write = async (value: string) => {
    await button(page, 'Write Setpoint').click();
    await fill(page, { Setpoint: value });
    await submit(page, 'Write');
  };
  await write('22');
  await expect(page.getByText('Setpoint of heater is confirmed')).toBeVisible();
  await write('12');
  await expect(page.getByRole('dialog').getByRole('alert')).toContainText(/Not followed\s*The device shows 16/);
  await inspect(page, 'not-followed');
  await page.keyboard.press('Escape');

  await go(page, 'audit');
  await page.getByRole('combobox', { name: 'Outcome' }).selectOption('not-followed');
  await expect(page.getByRole('region', { name: 'Audit log' }).locator('tbody tr')).toHaveCount(2);
  await inspect(page, 'audit');

  await test.step('the command of an incident fails too', async () => {
    const { id } = JSON.parse(await net.at('hq', 'incidents', 'open', 'Too warm', '--json'));
    const run = (...flags: string[]) => net.at('hq', 'incidents', 'run', id, `set ${point} 12`, ...flags);
    await run();
    await expect(run('--confirm')).rejects.toThrow('has not followed');
    await net.at('hq', 'incidents', 'resolve', id);
  });
  await net.at('berlin', 'remove', '/devices/heater', '--below');
});

test('add a login for MQTT devices', async ({ net, visit }) => {
  await net.at('hq', 'create', '/devices/plugs', 'mqtt-broker', 'listen=127.0.0.1:0');
  const page = await visit('tokens');
  await button(page, 'Add token').first().click();
  await page.getByRole('dialog').getByLabel('Type').selectOption('create_login');
  await submit(page, 'Next');
  await fill(page, { Broker: '/devices/plugs', Name: 'DVES_USER', Password: 'short' });
  await submit(page, 'Run');
  await expect.poll(() => net.at('hq', 'tokens')).toContain('MQTT login DVES_USER at plugs');
  await net.at('hq', 'remove', '/devices/plugs', '--below');
});
