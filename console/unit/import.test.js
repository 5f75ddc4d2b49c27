import { expect, test, vi } from 'vitest';
import { csv } from '../src/format/download';
import { assign, guess } from '../src/views/devices/import/columns';
import { affectedLines, ENCODINGS } from '../src/views/devices/import/file';
import { grouped, Notes } from '../src/views/devices/import/notes';
import { sift } from '../src/views/devices/import/plan';
import { toDevices, withPort } from '../src/views/devices/import/rows';
import { matchDevices, toStep } from '../src/views/devices/import/steps';
import { warnOfTwins } from '../src/views/devices/import/twins';
import { Places } from '../src/views/devices/naming';

// These need a browser as soon as they are loaded.
vi.mock('../src/api/resource.svelte', () => ({}));
vi.mock('../src/state/labels.svelte', () => ({}));

const kinds = [
  { name: 'http', settings: [{ name: 'url' }] },
  { name: 'modbus', settings: [{ name: 'address' }, { name: 'unit', default: 1 }] },
  { name: 'opcua', settings: [{ name: 'url' }] },
];

/** Reads lines whose cells are separated by bars. The first has the targets. */
async function read(header, ...lines) {
  const targets = header.split('|');
  const rows = lines.map((text, i) => ({ line: i + 2, cells: text.split('|') }));
  for (const row of rows) row.misfit = row.cells.length !== targets.length;
  const [notes, places] = [new Notes(), new Places(async () => [])];
  const list = { sheet: { columns: targets, rows }, targets, folder: '/devices', kinds, kind: 'modbus' };
  return { rows: await toDevices(list, places, notes), notes, places };
}
const texts = (notes) => grouped(notes).map(({ rows, text }) => `${rows}: ${text}`);

test('every row becomes a device or a problem', async () => {
  const { rows, notes } = await read(
    '@name|@kind|@tags|unit',
    ...['a|Website||', 'b|OPC UA||', 'c|toaster|=x|', 'd|http||2', '#N/A|||', 'e|||', 'e|||', 'f|', '|||3'],
  );
  expect(rows.map(({ kind }) => kind.name)).toEqual(['http', 'opcua']);
  expect(texts(notes.problems)).toEqual([
    '4: “toaster” is not a kind of device',
    '4: “=x” is not a tag like critical or env=prod',
    '5: The kind http has no setting unit',
    '6: The column “@name” has the spreadsheet error #N/A',
    '7–8: These rows are all named e',
    '9: There are fewer cells than columns: a separator may be missing',
    '10: The name is missing',
  ]);
});

test('a role has one column', () => {
  expect(guess(['Name', 'name', 'Address', 'Address '], ['address'], true)).toEqual(['@name', '', 'address', '']);
  expect(assign(['@name', '', 'address'], 1, '@name')).toEqual(['', '@name', 'address']);
});

test.each([
  ['Shop|a|', '/devices/web-1', '/devices/web-1'],
  ['SHOP|b|', '/devices/web-1', '/devices/web-1'],
  ['WEB-1|b|', '/devices/web-1', '/devices/web-1'],
  ['Shop|a|', '/devices/hall/web-1', '/devices/hall/web-1'],
  ['Shop|b|', '/devices/hall/web-1', '/devices/Shop'],
  ['Shop|b|annex', '/devices/web-1', '/devices/annex/Shop'],
  ['Shop|a|', '/sites/x/devices/web-1', '/devices/Shop'],
])('the row %s, with a device labelled Shop at %s, means %s', async (line, path, want) => {
  const { rows, notes } = await read('@name|address|@folder', line);
  const present = new Map([[path, { path, label: 'Shop', kind: 'modbus', device: { address: 'a' } }]]);
  expect(matchDevices(rows, present, notes)[0].path).toBe(want);
});

test('a twin has the kind and the whole endpoint', async () => {
  const { rows, notes } = await read(
    '@name|@kind|address|unit',
    ...['a||GW:502|', 'b||gw|2', 'c||gw|2', 'd|http|http://gw/x|', 'e|http|http://gw/y|', 'f|http|http://GW:80/x|'],
  );
  const others = new Map([['/devices/old', { kind: 'modbus', settings: { address: 'gw', unit: 1 } }]]);
  warnOfTwins(rows, others, new Map(), notes);
  expect(texts(notes.warnings).map((text) => text.replace(/ This.* as/, ''))).toEqual([
    '2: /devices/old',
    '4: row 3',
    '7: row 5',
  ]);
});

test.each([0, 7, 1000, 1])('all refusals are found if one of %i rows is bad, in linear time', async (every) => {
  const { rows, notes, places } = await read('@name', ...Array.from({ length: 5000 }, (_, i) => `東京 ${i}`));
  const bad = new Set(rows.filter((_, i) => i % every === 0).map(({ path }) => path));
  let sent = 0;
  const steps = rows.map((row) => toStep(row));
  await sift(steps, places, notes, async (edits) => {
    sent += edits.length;
    return new Map(edits.flatMap(({ path }, i) => (bad.has(path) ? [[i, `create ${path}: no`]] : [])).slice(0, 20));
  });
  expect(notes.problems.map(({ text }) => text)).toEqual(Array(bad.size).fill('no'));
  expect(sent).toBeLessThanOrEqual(5 * rows.length);
});

test('a refused folder keeps out the rows in it', async () => {
  const { rows, notes, places } = await read('@name|@folder', 'a|Hall 1', 'b|', 'c|Hall 1');
  const steps = rows.map((row) => toStep(row));
  await sift(steps, places, notes, async ([first]) => new Map(first.create.kind === 'folder' ? [[0, 'no']] : []));
  expect(texts(notes.problems)).toEqual(['2, 4: no']);
});

test('the preview of an encoding has only the affected cells', () => {
  const bytes = Buffer.from('name;password\r\na;secret\r\nSüd;secret\r\n', 'latin1');
  expect(affectedLines(bytes, '', 3)).toEqual([{ line: 3, text: 'S\uFFFDd' }]);
  expect(affectedLines(bytes, 'windows-1252', 3)).toEqual([{ line: 3, text: 'Süd' }]);
  for (const [name] of ENCODINGS) expect(new TextDecoder(name).encoding).toBe(name);
});

test('an export guards formulas in a way that can be reversed', () => {
  expect(csv([['-80', "'=A1", 'a; -20', 'b\n@c', '＝1', "'d", 'e-f']])).toBe(
    `\uFEFF"'-80","''=A1","a;' -20","b\n'@c","'＝1","'d","e-f"\r\n`,
  );
});

test('a column of ports completes the address', () => {
  expect(guess(['Name', 'Address', 'Port'], ['address'], false)).toEqual(['@name', 'address', '@port']);
  expect(withPort('10.0.0.1', '1161')).toBe('10.0.0.1:1161');
  expect(withPort('fe80::1', '1161')).toBe('[fe80::1]:1161');
  expect(withPort('[fe80::1]:1161', '1161')).toBe('[fe80::1]:1161');
  expect(withPort('https://shop.example/a:1', '8443')).toBe('https://shop.example:8443/a:1');
  expect(() => withPort('10.0.0.1:161', '1161')).toThrow('has the port 161');
  expect(() => withPort('10.0.0.1', 'Gi0/1')).toThrow('not a number');
});
