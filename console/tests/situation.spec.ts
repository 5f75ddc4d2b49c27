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
