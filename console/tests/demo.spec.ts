import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { expect } from './fixtures';
import { Network, program } from './network';
import { openView } from './short-tasks';
import { test } from './story';

/** Something of the city that each view shows. */
const SHOWN: Record<string, string | RegExp> = {
  Situation: 'Berlin Street waterworks',
  Alerts: 'Booster pump',
  Incidents: /bearing/i,
  Devices: 'Booster pump',
  Dashboards: 'City overview',
  Tree: /regions/i,
  Explore: 'City overview',
  Events: /DHCPACK|badge|scan cycle/,
  Reports: 'Availability today',
  Network: 'North district',
  Coverage: 'Berlin Street waterworks',
  Maintenance: 'Weekly pump service',
  'On-call': 'Control room',
  Queues: 'Work orders',
  Fleet: 'Berlin Street waterworks',
  Tasks: 'Order a repair',
  Admin: 'Control centre server',
};

test('the demo leaves no view empty', async ({ browser }) => {
  test.setTimeout(600_000);
  const city = new Network();
  const demo = spawn(program, ['demo', '--dir', city.dir, '--every', '10m'], { stdio: ['ignore', 'pipe', 'inherit'] });
  const ended = once(demo, 'exit');
  try {
    await Promise.race([once(demo.stdout.resume(), 'data'), ended]);
    expect(demo.exitCode).toBeNull();
    const page = await city.signIn(browser, 'hq');
    await expect(page.getByRole('navigation', { name: 'Views' }).getByRole('link')).toHaveCount(
      Object.keys(SHOWN).length,
    );
    for (const [view, text] of Object.entries(SHOWN)) {
      await openView(page, view);
      await expect(page).toHaveTitle(new RegExp(view));
      await expect.soft(page.getByRole('main'), view).toContainText(text);
      await page.screenshot({ path: test.info().outputPath(`${view}.png`) });
    }
    for (const counter of ['/queues/work-orders:depth', '/channels/pager:delivered', '/fleet/buildings:in_sync']) {
      const count = async () => Number(JSON.parse(await city.at('hq', 'get', counter, '--json')).value);
      await expect.poll(count, counter).toBeGreaterThan(0);
    }
    await page.context().close();
  } finally {
    demo.kill();
    await ended;
    await city.down();
  }
});
