import { expect, test } from 'vitest';
import { layout } from '../src/views/network/map/layout';
import { arrange } from '../src/views/network/map/model';

test('with 200 switches, every device and every cable has a place of its own', () => {
  const cables = [];
  const connect = (a, ...others) =>
    cables.push(...others.map((b) => ({ a, a_port: `${cables.length}`, b, b_id: b, b_monitored: true })));
  connect('core-1', 'core-2', 'core-2');
  for (let i = 0; i < 18; i++) connect(`dist-${i}`, 'core-1', 'core-2');
  for (let i = 0; i < 180; i++) {
    const pair = 2 * Math.floor(i / 20);
    connect(`access-${i}`, `dist-${pair}`, `dist-${pair}`, `dist-${pair + 1}`);
  }
  for (let i = 0; i < 5; i++) connect(`ring-${i}`, `ring-${(i + 1) % 5}`);
  connect('loop', 'loop');
  const stations = arrange(cables, (path) => path);
  expect(stations.filter(({ level }) => level === 0).map(({ id }) => id)).toEqual([
    'core-1',
    'core-2',
    'loop',
    'ring-0',
  ]);

  const { boxes } = layout(stations);
  expect(boxes).toHaveLength(206);
  const overlapping = boxes.filter((a) =>
    boxes.some((b) => a !== b && a.x <= b.x && b.x < a.x + a.width && a.y <= b.y && b.y < a.y + a.height),
  );
  expect(overlapping).toEqual([]);
  expect(new Set(boxes.flatMap(({ x, lanes }) => lanes.map(({ y }) => `${x} ${y}`))).size).toBe(cables.length);
});

/** The stations of cables such as "a-b b-c". */
const cabled = (text) =>
  arrange(
    text.split(' ').map((pair, i) => {
      const [a, b] = pair.split('-');
      return { a, a_port: `${i}`, b, b_id: b, b_monitored: true };
    }),
    (path) => path,
  );

test.for([
  ['a chain starts from its middle', 'a-b b-c c-d d-e', ['c', 'b d', 'a e']],
  ['a star has its leaves in natural order', 's10-hub s2-hub s1-hub', ['hub', 's1 s2 s10']],
  ['two cores share the centre', 'x-y a-x a-y b-x c-y', ['x y', 'a b c']],
  ['a ring has one centre', 'a-b b-c c-d d-a', ['a', 'b d', 'c']],
])('%s, with a column for each level', ([, cables, wanted]) => {
  const { boxes, width, height } = layout(cabled(cables));
  const lefts = [...new Set(boxes.map(({ x }) => x))].sort((a, b) => a - b);
  const columns = lefts.map((left) => boxes.filter(({ x }) => x === left).sort((a, b) => a.y - b.y));
  expect(columns.map((column) => column.map(({ station }) => station.id).join(' '))).toEqual(wanted);
  expect(boxes.filter((box) => box.x + box.width > width || box.y + box.height > height)).toEqual([]);
});
