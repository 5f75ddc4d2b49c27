import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { expect } from './fixtures';
import { Network, program } from './network';
import { openTab, openView } from './short-tasks';
import { test } from './story';

/** Something of the city that each view shows, by its entry in the menu and its tab. */
const SHOWN: Record<string, string | RegExp> = {
  Situation: 'Berlin Street waterworks',
  Alerts: 'Booster pump',
  Incidents: /bearing/i,
  'Alerts/Maintenance': 'Weekly pump service',
  Notifications: /pager/i,
  'On-call': 'Control room',
  'Notifications/Coverage': 'Berlin Street waterworks',
  Devices: 'Booster pump',
  'Devices/Tree': /regions/i,
  Dashboards: 'City overview',
  'Dashboards/Explore': 'City overview',
  'Dashboards/Reports': 'Availability today',
  Events: /DHCPACK|badge|scan cycle/,
  Sites: 'North district',
  'Sites/Inventory': 'Berlin Street waterworks',
  Automation: 'Order a repair',
  'Automation/Queues': 'Work orders',
  Settings: 'admin',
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
    await expect(page.getByRole('navigation', { name: 'Views', exact: true }).getByRole('link')).toHaveCount(
      Object.keys(SHOWN).filter((view) => !view.includes('/')).length,
    );
    for (const [view, text] of Object.entries(SHOWN)) {
      const [entry = '', tab] = view.split('/');
      await openView(page, entry);
      if (tab) await openTab(page, tab);
      await expect.soft(page.getByRole('main'), view).toContainText(text);
      await page.screenshot({ path: test.info().outputPath(`${tab ?? entry}.png`) });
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
