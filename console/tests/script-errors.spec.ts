import { expect } from '@playwright/test';
import { test } from './story';

test('script errors are noticed on every page, however it was made', async ({ browser, page, scriptErrors }) => {
  const pages = [page, await browser.newPage(), await (await browser.newContext()).newPage()];
  for (const one of pages) {
    await one.goto('data:text/html,<script>Promise.reject(new Error("rejected")); null.thrown</script>');
    await expect.poll(() => scriptErrors.length).toBe(2);
    expect(scriptErrors.splice(0).join()).toMatch(/thrown.*rejected/s);
    await one.context().close();
  }
});
