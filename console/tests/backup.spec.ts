import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { inspect } from './accessible';
import { button, expect, fill, submit } from './fixtures';
import { banyan } from './network';
import { backupSteps, take } from './short-tasks';
import { test } from './solo';

test('set up backups in five steps, and restore one with the downloaded key', async ({ own, browser }) => {
  const page = await own.signIn(browser, 'hq');
  const [main, dialog] = [page.getByRole('main'), page.getByRole('dialog')];
  const keyFile = join(own.home, 'recovery.key');
  const sent: string[] = [];
  page.on('request', (request) => sent.push(request.postData() ?? ''));

  async function restoreNewest(name: string): Promise<string[]> {
    await expect(dialog).toBeHidden();
    const folder: string = JSON.parse(await own.at('hq', 'get', '/system:backup_dir', '--json')).value;
    const files = readdirSync(folder).filter((file) => file.endsWith('.banyan'));
    await banyan(
      'restore',
      join(folder, files.sort().at(-1) ?? ''),
      '--dir',
      join(own.home, name),
      '--key-file',
      keyFile,
    );
    return readdirSync(join(own.home, name));
  }

  expect(await take(backupSteps(page, keyFile))).toBeLessThanOrEqual(5);
  expect(await restoreNewest('first')).toContain('history.db');
  expect(readFileSync(keyFile, 'utf8')).toContain('AGE-SECRET-KEY-1');
  expect(sent.join()).not.toContain('AGE-SECRET-KEY-1');
  await expect(main).toContainText(/History of values\s*Included/);
  await expect(main).toContainText('does not survive the loss of that disk');
  await inspect(page, 'backup');

  await test.step('a wrong folder leaves the key as it is', async () => {
    await button(page, 'Change backups').click();
    await fill(page, { "Folder on the node's machine": join(own.home, 'missing') });
    await submit(page, 'Download a new key');
    await submit(page, 'Save and back up');
    await expect(dialog.getByRole('alert')).toContainText('there is no directory');
    await inspect(page, 'backup-dialog');
    await submit(page, 'Cancel');
  });

  await button(page, 'Change backups').click();
  await dialog.getByLabel('Include the history of values').uncheck();
  await submit(page, 'Save and back up');
  expect(await restoreNewest('second')).not.toContain('history.db');
  await expect(main).toContainText(/History of values\s*Not included/);
  await page.context().close();
});
