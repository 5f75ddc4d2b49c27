import { expect, test } from 'vitest';
import { folderFor, Places } from '../src/views/devices/naming';
import { suggestedName } from '../src/views/status/names';

const folder = (name, label) => ({ path: `/devices/${name}`, label, kind: label && 'folder' });

test('a typed folder is an existing one by its name or label, and a new one keeps the text', () => {
  const find = (text, ...entries) => folderFor('/devices', text, entries);
  expect(find('Hall', folder('hall', 'Hall'))).toEqual({ path: '/devices/hall' });
  expect(find('hall', folder('Hall'))).toEqual({ path: '/devices/Hall' });
  expect(find('büro', folder('b2', 'Büro'))).toEqual({ path: '/devices/b2' });
  expect(find('Büro')).toEqual({ path: '/devices/buro', label: 'Büro' });
  expect(find('Hall', { path: '/devices/pump', label: 'Hall', kind: 'ping' }).path).toBe('/devices/Hall');
});

test('what 0.5.0 imported is found again', async () => {
  const present = [folder('hall', 'Hall'), folder('Hall'), folder('buro'), folder('b2', 'Büro'), folder('1')];
  const places = new Places(async () => [...present, { path: '/devices/db', label: 'Сервер db', kind: 'ping' }]);
  for (const [text, name] of Object.entries({ Hall: 'Hall', Büro: 'buro', '東京 1': '1', '大阪 1': '1' }))
    expect(await places.folder('/devices', [text])).toBe(`/devices/${name}`);
  expect(await places.name('/devices', 'Сервер db')).toBe('db');
  expect(places.added.size).toBe(0);
});

test('texts in other scripts get names that differ, and the same ones the next time', async () => {
  const texts = ['東京', '大阪', '東京 1', '大阪 1'];
  const first = new Places(async () => []);
  const made = [];
  for (const label of texts) made.push({ path: `/devices/${await first.name('/devices', label)}`, label });
  expect(new Set(made.map(({ path }) => path)).size).toBe(texts.length);

  const again = new Places(async () => [...made]);
  for (const { path, label } of made.toReversed()) {
    expect(path).toMatch(/^\/devices\/\w+$/);
    expect(`/devices/${await again.name('/devices', label)}`).toBe(path);
    expect(await again.folder('/devices', [label])).toBe(path);
  }
});

test('a suggested public name tells no address, and is not taken', () => {
  const suggest = (label, address, taken = []) =>
    suggestedName({ path: '/devices/x', label, device: { address } }, taken);
  for (const label of ['127.0.5.4', '127.0.5.1/shop', 'ip-10-0-0-7', 'fe80::1', 'db.corp.internal', 'nas:8080', 'a/b'])
    expect(suggest(label, 'other')).toBe('');
  expect(suggest('Shop on WEB-1', 'web-1:443')).toBe('');
  expect(suggestedName({ path: '/devices/127.0.5.4' }, [])).toBe('');
  expect(suggest('Mail', 'ma:25')).toBe('Mail');
  expect(suggest('app1', '10.0.0.1', ['app1', 'app1 (2)'])).toBe('app1 (3)');
});
