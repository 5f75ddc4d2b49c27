import { inspect } from './accessible';
import { button, expect, fill, go, submit, test } from './fixtures';

test('choose a time zone, and give a wall display another', async ({ visit }) => {
  const night = 'from=2025-10-26T00:30:00.000Z&until=2025-10-26T01:30:00.000Z';
  const page = await visit(`events?${night}`);
  await button(page, /^Account of/).click();
  await page.getByText('Time zone…').click();
  await fill(page, { 'Show times in': 'Pacific/Marquesas' });
  await inspect(page, 'dialog');
  await submit(page, 'Save');
  await expect(page.getByRole('main')).toContainText(/25 Oct,? 15:00:00/);
  await page.reload();
  await expect(page.getByRole('main')).toContainText(/25 Oct,? 15:00:00/);

  await test.step('a range is entered in the zone, also when its clocks go back', async () => {
    await page.getByTitle('Times are shown in Pacific/Marquesas').click();
    await fill(page, { 'Show times in': 'Europe/Berlin' });
    await submit(page, 'Save');
    await go(page, `explore?q=vector(1)&${night}`);
    await page.getByTitle('Other range').click();
    await expect(page.getByLabel('From', { exact: true })).toHaveValue('2025-10-26T02:30');
    await expect(page.getByLabel('Until', { exact: true })).toHaveValue('2025-10-26T02:30');
    await fill(page, { From: '2025-10-26T01:00' });
    await submit(page, 'Show');
    await expect
      .poll(() => decodeURIComponent(page.url()))
      .toContain('from=2025-10-25T23:00:00.000Z&until=2025-10-26T01:30:00.000Z');
    await expect(async () => {
      await page.locator('.u-over').hover({ position: { x: 20, y: 20 }, timeout: 2000 });
      await expect(page.getByRole('tooltip')).toContainText(/01:0\d:\d\d CEST/, { timeout: 2000 });
    }).toPass();
    await page.screenshot({ path: test.info().outputPath('chart.png') });
  });

  await test.step('the URL goes first, and the tab keeps its zone', async () => {
    const top = page.getByRole('banner');
    await go(page, 'situation?wall=1&tz=Asia/Tokyo');
    await expect(top).toContainText(/\d\d:\d\d:\d\d\s*Asia\/Tokyo/);
    await inspect(page, 'wall');
    await go(page, `events?wall=1&${night}`);
    await page.reload();
    await expect(page.getByRole('main')).toContainText(/26 Oct,? 09:30:00/);
    await go(page, 'situation?wall=1&tz=Mars/Olympus');
    await expect(top).toContainText(/Unknown time zone: Mars\/Olympus.*Europe\/Berlin/);
  });
});
