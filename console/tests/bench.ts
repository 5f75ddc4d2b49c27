// `make bench ONLY=P9`: the console's speed and memory, in Chromium against real nodes.
import type { Page } from '@playwright/test';
import { expect, go, overheat, test } from './fixtures';

const median = (numbers: number[]) => numbers.toSorted((a, b) => a - b)[numbers.length >> 1] ?? NaN;
const report = (figure: string, target: string, met: boolean) =>
  console.log(`P9  ${figure} (target: ${target}): ${met ? 'met' : 'not met'}`);

async function metrics(page: Page) {
  const cdp = await page.context().newCDPSession(page);
  await cdp.send('Performance.enable');
  const read = async (name: string) =>
    (await cdp.send('Performance.getMetrics')).metrics.find((m) => m.name === name)?.value ?? NaN;
  return { read, collect: () => cdp.send('HeapProfiler.collectGarbage') };
}

test('first view', async ({ visit }) => {
  const page = await visit('situation');
  await page.reload();
  await page.getByText('Nodes reachable').waitFor();
  const bytes = await page.evaluate(async () => {
    await document.fonts.ready;
    const loaded = [...performance.getEntriesByType('navigation'), ...performance.getEntriesByType('resource')];
    return loaded.reduce((sum, entry) => sum + (entry as PerformanceResourceTiming).encodedBodySize, 0);
  });
  report(`first view: ${Math.round(bytes / 1000)} kB`, 'under 300 kB', bytes < 300_000);
});

test('from the edge to the screen', async ({ net, visit }) => {
  const page = await visit('alerts');
  await overheat(net, page, 'edge', 'Edge');
  const rows = page.getByRole('row').filter({ hasText: 'Edge is too hot' });
  const delays = [];
  for (let i = 0; i < 15; i++) {
    await net.at('berlin', 'set', '/devices/edge:setpoint', '0');
    await expect(rows).toContainText('Cleared');
    const shown = page.waitForFunction(
      () => !document.querySelector('[role=grid]')?.textContent?.includes('Cleared') && Date.now(),
    );
    await net.at('berlin', 'set', '/devices/edge:setpoint', '91');
    const seen = Number(await (await shown).jsonValue());
    const { published } = JSON.parse(await net.at('berlin', 'get', '/devices/edge:setpoint', '--json'));
    delays.push(seen - Date.parse(published));
  }
  report(
    `a value two links away is an alert on the screen after ${median(delays)} ms (median)`,
    '250 ms',
    median(delays) <= 250,
  );
});

test('memory under updates', async ({ net, visit }) => {
  const seconds = Number(process.env.SECONDS_OF_UPDATES ?? 300);
  test.setTimeout((seconds + 180) * 1000);
  await net.at('hq', 'create', '/devices/busy', 'simulator', 'points=100', 'rate=500', 'mode=random');
  const page = await visit('tree?path=/devices/busy/group-000');
  const { read, collect } = await metrics(page);
  const heap = async () => collect().then(async () => (await read('JSHeapUsedSize')) / 2 ** 20);
  await page.waitForTimeout(30_000); // until the sparklines are full and the code is compiled
  const before = await heap();
  await page.waitForTimeout(seconds * 1000);
  const after = await heap();
  report(
    `500 updates a second for ${seconds} s: heap ${before.toFixed(1)} MiB, then ${after.toFixed(1)} MiB`,
    'no growth, within 10 %',
    after <= before * 1.1,
  );
  await net.at('hq', 'set', '/devices/busy:enabled', 'false');
});

test('100,000 contexts', async ({ net, visit }) => {
  test.setTimeout(600_000);
  await net.at('hq', 'create', '/devices/big', 'folder');
  const page = await visit('situation');
  for (let first = 0; first < 100_000; first += 10_000) {
    const names = Array.from({ length: 10_000 }, (_, i) => `group-${String(first + i).padStart(5, '0')}`);
    const edits = names.map((name) => ({ path: `/devices/big/${name}`, create: { kind: 'folder' } }));
    const answer = await page.request.post(`${net.url('hq')}api/v1/edits`, {
      data: { edits },
      headers: { 'Sec-Fetch-Site': 'same-origin' },
      timeout: 120_000,
    });
    await expect(answer).toBeOK();
  }
  await go(page, 'tree?path=/devices/big/group-99999');
  const tree = page.getByRole('tree');
  await expect
    .poll(() => tree.evaluate((list) => list.scrollHeight / 28), { timeout: 300_000 })
    .toBeGreaterThan(100_000);

  const { read } = await metrics(page);
  const scripting = [];
  let rows = 0;
  for (let frame = 0; frame < 200; frame++) {
    const before = await read('ScriptDuration');
    await tree.evaluate(
      (list, top) => {
        list.scrollTo(0, top);
        return new Promise(requestAnimationFrame);
      },
      1_400_000 + frame * 280,
    );
    scripting.push(((await read('ScriptDuration')) - before) * 1000);
    rows = Math.max(rows, await page.getByRole('treeitem').count());
  }
  report(
    `scrolling 100,000 contexts, ten rows a frame: ${rows} rows in the document, ${median(scripting).toFixed(1)} ms of scripting a frame (median)`,
    'under 100 rows and 8 ms',
    rows < 100 && median(scripting) < 8,
  );
});
