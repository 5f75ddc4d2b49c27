// Sending data to other systems.
import { mkdirSync, readdirSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import { button, expect, fill, go, submit, test } from './fixtures';

test('add a sink, see it fail and recover', async ({ net, visit }) => {
  const directory = join(net.home, 'lake');
  mkdirSync(directory);
  const page = await visit('sinks');
  await button(page, 'Add sink').first().click();
  await button(page, /^Parquet /).click();
  await fill(page, { Label: 'Data lake', Directory: `${directory}-typo` });
  await submit(page, 'Add sink');
  await expect(page.getByRole('alert')).toContainText('there is no directory');
  await fill(page, { Directory: directory });
  await submit(page, 'Add sink');
  await expect(page.getByText('Added Data lake')).toBeVisible();
  await go(page, 'sinks');
  const row = page.getByRole('row', { name: /Data lake/ });
  try {
    await expect(row.getByRole('cell', { name: /^ok$/i })).toBeVisible();
    await expect(page.getByRole('columnheader', { name: 'Lag', exact: true })).toBeVisible();
    expect(readdirSync(directory).filter((name) => name.endsWith('.parquet'))).toHaveLength(1);

    renameSync(directory, `${directory}-unmounted`);
    await net.at('hq', 'set', '/sinks/data-lake:every', '1s');
    await expect(row).toContainText(/failing.*no such file or directory/is);
    renameSync(`${directory}-unmounted`, directory);
    await expect(row.getByRole('cell', { name: /^ok$/i })).toBeVisible();
  } finally {
    await net.at('hq', 'remove', '/sinks/data-lake');
  }
});
