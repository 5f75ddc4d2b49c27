// Situation shows the worst first, and never looks better or newer than it is.
import { expect, go } from './fixtures';
import { raise, test } from './solo';

test('the worst pin is drawn on top of the map', async ({ own, alice: page }) => {
  // The worst is neither first nor last by name.
  for (const [name, value] of Object.entries({ a: 85, b: 95, c: 1, d: 50 })) {
    await raise(own, name, value);
    await own.at('hq', 'position', `/devices/${name}`, '--set', '52.52,13.405');
  }
  await go(page, 'situation?show=map');
  const stack = () =>
    page.getByTitle('b: critical').evaluate((pin) => {
      const { x, y, height } = pin.getBoundingClientRect();
      const pins = document.elementsFromPoint(x + 14, y + height / 2).filter((element) => element.matches('.pin'));
      return pins.map((element) => element.textContent.trim());
    });
  await expect.poll(stack).toEqual(['b', 'c', 'a', 'd']);
});

test('Situation is marked as out of date while its requests fail or hang', async ({ own, alice: page }) => {
  await raise(own, 'pump', 50);
  await own.at('hq', 'position', '/system', '--set', '52.52,13.405');
  await go(page, 'situation?show=map');
  const main = page.getByRole('main');
  const calm = /All reachable|None down|Every node is reachable/;
  for (const failure of ['error', 'hang']) {
    await expect(main).toContainText('All reachable');
    await expect(main).toContainText('Every node is reachable');
    let mend = () => {};
    const mended = new Promise<void>((resolve) => (mend = resolve));
    await page.route('**/api/v1/status', (route) =>
      failure === 'error' ? route.fulfill({ status: 503 }) : mended.then(() => route.continue()),
    );
    await expect(page.getByRole('link', { name: /^Nodes reachable/ })).toContainText('Out of date');
    await expect(page.getByRole('region', { name: 'Sites' })).toContainText('This may be out of date');
    await expect(main).not.toContainText(calm);
    mend();
    await page.unrouteAll({ behavior: 'wait' });
  }
  await expect(main).toContainText('All reachable');
});

test('Situation stays current when the computer’s clock is set back', async ({ own, alice: page }) => {
  await go(page, 'situation?wall=1');
  const devices = page.getByRole('link', { name: /^Devices responding/ });
  await expect(devices).toContainText('0 of 0');
  const clock = page.locator('header .clock');
  await page.evaluate(() => {
    const now = Date.now;
    Date.now = () => now() - 6 * 3_600_000;
  });
  // The second device needs a refresh that began after the change.
  for (const count of [1, 2]) {
    await raise(own, `pump-${count}`, 50);
    await expect(devices).toContainText(`${count} of ${count}`);
  }
  const hour = () => page.evaluate(() => String(new Date().getHours()).padStart(2, '0'));
  await expect(async () => expect((await clock.innerText()).slice(0, 2)).toBe(await hour())).toPass({
    timeout: 30_000,
  });
});
