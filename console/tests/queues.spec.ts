import { join } from 'node:path';
import { BERLIN, button, expect, fill, submit, test } from './fixtures';

test('put a message into the queue of a site, and redrive its dead letter', async ({ net, visit }, { outputDir }) => {
  const path = '/queues/print-jobs';
  await net.at('berlin', 'create', path, 'queue', 'reserve_timeout=1h');
  await net.at('berlin', 'queue', 'put', path, '{"print": "later"}', '--delay', '24h');
  const page = await visit('queues');
  const queue = page.getByRole('row').filter({ hasText: BERLIN + path });
  await expect(queue.getByRole('cell').nth(1)).toHaveText('1');
  await page.screenshot({ path: join(outputDir, 'queues.png') });

  await queue.click();
  await button(page, 'Put message').click();
  await fill(page, { Body: '<b>label 7</b>' });
  await submit(page, 'Put');
  const message = page.getByRole('row').filter({ hasText: '<b>label 7</b>' });
  await expect(message).toContainText(/ready/i);

  const { receipt } = JSON.parse(await net.at('berlin', 'queue', 'take', path, '--json'));
  await net.at('berlin', 'queue', 'nack', path, receipt, '--dead', '--reason', 'out of paper');
  await expect(message).toContainText('out of paper');
  await page.screenshot({ path: join(outputDir, 'queue.png') });
  await page.getByRole('link', { name: /^Dead letters/ }).click();
  await button(page, 'Redrive all').click();
  await expect(page.getByText('No dead letters')).toBeVisible();
  expect(await net.at('berlin', 'queue', 'take', path, '--ack')).toBe('<b>label 7</b>\n');
  await net.at('berlin', 'remove', path);
});
