import { inspect } from './accessible';
import { button, expect, fill, go, submit } from './fixtures';
import { test } from './solo';

test('be warned that a sensor could fall silent, and watch it for that and for a frozen value', async ({
  own,
  alice: page,
}) => {
  await own.at('hq', 'set', '/alerts/blind-limit:enabled', 'true');
  await own.at('hq', 'create', '/devices/freezer', 'push');
  await own.at('hq', 'call', '/devices/freezer:push', 'payload={"temperature": -20.5}');
  await go(page, 'tree?path=/devices/freezer/values');
  const dialog = page.getByRole('dialog');
  const open = () => button(page, 'Define an alert on Temperature').click();

  await open();
  await fill(page, { 'Warn above': '-15' });
  await expect(dialog).toContainText('Silence would go unnoticed');
  await inspect(page, 'silence');
  await submit(page, 'Add limit');
  await expect(dialog).toBeHidden();

  await go(page, 'coverage');
  await expect(page.getByRole('region', { name: 'Holes' })).toContainText('its silence would go unnoticed');
  await inspect(page, 'hole');

  await go(page, 'tree?path=/devices/freezer/values');
  await open();
  await expect(page.getByLabel('Warn above')).toHaveValue('-15');
  await fill(page, { 'No data for': '2h', 'Has not changed for': '2s' });
  await expect(dialog).toContainText('Would have raised');
  await expect(dialog).not.toContainText('Silence would go unnoticed');
  await submit(page, 'Change limit');
  await expect.poll(() => own.at('hq', 'alerts')).toContain('has not changed for 2s');
  expect(await own.at('hq', 'coverage')).not.toContain('silence');

  await open();
  await expect(page.getByLabel('Has not changed for')).toHaveValue('2s');
  await fill(page, { 'Has not changed for': '' });
  await submit(page, 'Change limit');
  await expect.poll(() => own.at('hq', 'alerts')).not.toContain('has not changed');
});
