import { execFileSync } from 'node:child_process';
import { button, expect, fill, go, submit, test } from './fixtures';

test('add an MQTT broker, and see a sensor appear below it', async ({ net, visit }) => {
  const page = await visit('devices');
  await button(page, 'Add device').click();
  await button(page, /^MQTT broker /).click();
  await fill(page, { Label: 'Dock bus', Listen: '127.0.0.1:0' });
  await submit(page, 'Add device');
  const addresses = page.getByRole('row', { name: /^Addresses/ });
  await expect(addresses).toContainText('mqtt://127.0.0.1:');
  const port = /127\.0\.0\.1:(\d+)/.exec(await addresses.innerText())?.[1] ?? '';
  const token = /btk_\S+/.exec(await net.at('hq', 'tokens', 'add', 'dock-sensor'))?.[0] ?? '';
  const login = ['-h', '127.0.0.1', '-p', port, '-u', 'any', '-P', token];
  execFileSync('mosquitto_pub', [...login, '-q', '1', '-t', 'homeassistant/sensor/quay/tide/config', '-m', '{"a": 1}']);
  execFileSync('mosquitto_pub', [...login, '-q', '1', '-t', 'quay', '-m', '{"tide": 3.25}']);
  await go(page, 'tree?path=/devices/dock-bus/topics/quay');
  await expect(page.getByRole('row', { name: /^Tide/ })).toContainText('3.25');
  expect(await net.at('hq', 'ls', '/devices/dock-bus/topics')).not.toContain('homeassistant');
});
