// Text stays text, other origins change nothing, and every view is accessible.
import axe from 'axe-core';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { BERLIN, expect, go, overheat, test } from './fixtures';

test('markup from a provider stays text', { tag: '@gate' }, async ({ net, visit }) => {
  const markup = '<img src=x onerror=alert(1)><b id=injected>';
  const page = await visit('alerts');
  const row = await overheat(net, page, 'marked', markup);
  await row.getByText('is too hot').click();
  await expect(page.getByRole('heading', { name: markup })).toBeVisible();
  await net.at('berlin', 'create', '/searches/marked', 'search', `source=${markup}`);

  for (const view of ['situation', 'events', 'devices', `tree?path=${BERLIN}/devices/marked`]) {
    await go(page, view);
    await expect(page.getByText(markup).first()).toBeVisible();
    await expect(page.locator('#injected, img[src=x]')).toHaveCount(0);
  }
  await go(page, `tree?path=${BERLIN}/searches/marked`);
  await expect(page.getByLabel('Source', { exact: true })).toHaveValue(markup);
});

test('a page of another origin changes nothing', async ({ net, visit }) => {
  const page = await visit('situation');
  // The same request succeeds from the console and is refused from a page on another port.
  const other = createServer((_, response) => response.end('another application')).listen(0, '127.0.0.1');
  await once(other, 'listening');
  try {
    await net.at('hq', 'create', '/devices/target', 'simulator');
    const url = `${net.url('hq')}api/v1/functions/devices/target:reset`;
    const post = async () => {
      const answer = page.waitForResponse(url);
      await page.evaluate(
        (to) => void fetch(to, { method: 'POST', mode: 'no-cors', credentials: 'include' }).catch(() => {}),
        url,
      );
      return (await answer).status();
    };
    expect(await post()).toBe(200);
    await page.goto(`http://127.0.0.1:${(other.address() as AddressInfo).port}/`);
    expect(await post()).toBe(401);
  } finally {
    other.close().closeAllConnections();
  }
});

test('axe-core finds nothing serious in any view', async ({ net, visit }) => {
  test.setTimeout(600_000);
  const page = await visit('alerts');
  await overheat(net, page, 'furnace', 'Furnace');
  const variables = [`${BERLIN}/devices/pump:flow`];
  const widgets = [
    ...['value', 'chart', 'table'].map((type) => ({ type, variables, warning: 1 })),
    ...['alerts', 'status', 'map'].map((type) => ({ type })),
    { type: 'gauge', variables, max: 200 },
    { type: 'value', variables: ['/devices/absent:flow'] },
    { type: 'text', text: '- A note' },
    { type: 'command', target: `${BERLIN}/devices/pump:speed` },
  ];
  await net.at('hq', 'create', '/dashboards/all', 'dashboard', `widgets=${JSON.stringify(widgets)}`);
  await page.evaluate(axe.source);
  const pump = `tree?path=${BERLIN}/devices/pump`;
  const views = [
    'situation',
    'situation?show=map',
    'alerts',
    pump,
    `${pump}&tab=settings`,
    `${pump}&tab=origin`,
    'dashboards',
    'dashboards?path=/dashboards/all',
    `explore?v=${BERLIN}/devices/pump:flow&last=5m`,
    'explore?mode=builder',
    'explore?q=flow&last=5m',
    'events',
    'reports',
    'queues',
    'coverage',
    'oncall',
    'network',
    'links?context=/links/hamburg',
    'devices',
    'definitions',
    'audit',
    'account',
  ];
  const check = async (where: string) => {
    await expect(page.getByLabel('Loading')).toHaveCount(0);
    for (const colorScheme of ['dark', 'light'] as const) {
      await page.emulateMedia({ colorScheme, reducedMotion: 'reduce' });
      const { violations } = await page.evaluate(() => (globalThis as unknown as { axe: typeof axe }).axe.run());
      const serious = violations.filter((v) => v.impact === 'serious' || v.impact === 'critical');
      expect
        .soft(
          serious.map((v) => `${v.id}: ${v.nodes[0]?.html} ${v.nodes[0]?.failureSummary}`),
          `${where}, ${colorScheme}`,
        )
        .toEqual([]);
    }
  };
  for (const view of views) {
    await go(page, view);
    await check(view);
  }
  await go(page, 'alerts');
  await page.getByText('Furnace is too hot').click();
  await check('an alert');
  await page.keyboard.press('Control+k');
  await check('the palette');
  await page.keyboard.type('add a probe\n');
  await check('a dialog');
});
