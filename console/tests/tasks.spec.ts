import { expect } from '@playwright/test';
import { join } from 'node:path';
import { button, fill, go, submit, test } from './fixtures';

test('write a task, test it, correct it, run it and read its log', async ({ visit }, { outputDir }) => {
  const page = await visit('tasks');
  await button(page, 'Add task').click();
  await fill(page, { Name: 'salutation' });
  await submit(page, 'Add task');

  const script = page.getByRole('textbox', { name: 'Script' });
  await script.fill('x = 1\nprnt(x)');
  await button(page, 'Save').click();
  await expect(page.getByRole('alert')).toContainText('Line 2, column 1: undefined: prnt');

  await script.fill('for name in input:');
  await script.press('Enter');
  await script.pressSequentially('emit("<b>Salute</b> " + name)');
  await expect(script).toHaveValue(/:\n {4}emit/);
  await script.fill(`${await script.inputValue()}\nresult = len(input) * 1111`);
  await page.getByRole('textbox', { name: 'Input' }).fill('["north", "south"]');
  await button(page, 'Test').click();
  await expect(page.getByText('would emit info: <b>Salute</b> south')).toBeVisible();
  await page.screenshot({ path: join(outputDir, 'editor.png') });
  await button(page, 'Save').click();
  await expect(page.getByText('Script saved')).toBeVisible();

  await button(page, 'Run now').click();
  await expect(page.getByRole('region', { name: 'Run 1' })).toContainText('2222');
  await expect(page.getByRole('row').filter({ hasText: 'Call' })).toContainText('OK');
  await page.screenshot({ path: join(outputDir, 'runs.png') });

  await go(page, 'tasks');
  await expect(page.getByRole('row').filter({ hasText: 'salutation' })).toContainText('OK');
  await page.screenshot({ path: join(outputDir, 'list.png') });
});
