// An operator's main tasks in the installed Firefox. Puppeteer drives it, because Playwright needs
// WebDriver commands that Firefox ESR lacks.
import { launch, type Page } from 'puppeteer-core';
import { expect } from './fixtures';
import { raise, test as base } from './solo';

const test = base.extend<{ firefox: Page }>({
  firefox: async ({ scriptErrors }, use) => {
    const browser = await launch({
      browser: 'firefox',
      executablePath: process.env.FIREFOX ?? '/usr/bin/firefox-esr',
      acceptInsecureCerts: true,
      defaultViewport: { width: 1440, height: 900 },
      timeout: 120_000,
    });
    try {
      const page = await browser.newPage();
      page.setDefaultTimeout(60_000);
      page.on('pageerror', (error) => scriptErrors.push(String(error)));
      await use(page);
    } finally {
      await browser.close();
    }
  },
});

/** Counts a chart's opaque blue pixels. Only the line of its first series has them. */
function linePixels(): number {
  const canvas = document.querySelector<HTMLCanvasElement>('[aria-label^="Chart of"] canvas');
  const data = canvas?.getContext('2d')?.getImageData(0, 0, canvas.width, canvas.height).data ?? [];
  let count = 0;
  for (let i = 0; i < data.length; i += 4) {
    const [red, blue, alpha] = [data[i] ?? 0, data[i + 2] ?? 0, data[i + 3] ?? 0];
    if (alpha > 200 && blue > red + 80) count++;
  }
  return count;
}

test.describe.configure({ timeout: 400_000 });

test('sign in, see the situation, acknowledge and read a chart in Firefox', async ({
  own,
  firefox: page,
  scriptErrors,
}) => {
  const text = () => page.$eval('main', (main) => main.innerText);
  const picture = (name: string) => page.screenshot({ path: test.info().outputPath(`${name}.png`) });

  await page.goto(own.url('hq'));
  await page.locator('[autocomplete=username]').fill('alice');
  await page.locator('[type=password]').fill(own.password('hq', 'alice'));
  await page.locator('button::-p-text(Sign in)').click();
  await expect.poll(() => page.title()).toContain('Situation');

  await raise(own, 'oven', 95);
  await expect.poll(text).toContain('oven is hot');
  await picture('situation');
  await page.locator('::-p-aria(Acknowledge[role="button"])').click();
  await expect
    .poll(async () => JSON.parse(await own.at('hq', 'alerts', '--json')))
    .toMatchObject({ acknowledged: true });

  await page.evaluate(() => (location.hash = '#/explore?last=1m&v=/devices/oven:setpoint'));
  await expect.poll(() => page.evaluate(linePixels)).toBeGreaterThan(20);
  await expect.poll(text).toMatch(/Setpoint.*\b95\b/s);
  await picture('chart');

  await test.step('a script error would have been noticed', async () => {
    await page.goto('data:text/html,<script>throw new Error("on purpose")</script>');
    await expect.poll(() => scriptErrors.at(-1) ?? '').toContain('on purpose');
    scriptErrors.pop();
  });
});
