// Tasks that must stay short, from anywhere in the console. Each step is one click or one field.
import type { Page } from '@playwright/test';
import { button, fill, submit } from './fixtures';

export type Step = () => Promise<unknown>;

/** Takes the steps, and returns their number. */
export async function take(steps: Step[]): Promise<number> {
  for (const step of steps) await step();
  return steps.length;
}

export const openView = (page: Page, name: string) =>
  page.getByRole('navigation', { name: 'Views', exact: true }).getByRole('link', { name }).click();

export const openTab = (page: Page, name: string) =>
  page
    .getByRole('navigation', { name: /^Views of/ })
    .getByRole('link', { name, exact: true })
    .click();

/** Creates a dashboard with a widget for each value. The values are listed by their device's label. */
export function dashboardSteps(page: Page, values: Record<string, RegExp[]>, name?: string): Step[] {
  const pane = (name: string) => page.getByRole('dialog').getByRole('group', { name });
  return [
    () => openView(page, 'Dashboards'),
    () => button(page, 'New dashboard').click(),
    ...(name ? [() => fill(page, { Name: name })] : []),
    ...Object.entries(values).flatMap(([device, captions]) => [
      () => pane('Contexts').getByRole('button', { name: device }).click(),
      ...captions.map((name) => () => pane('Variables').getByRole('checkbox', { name }).check()),
    ]),
    () => submit(page, 'Create'),
  ];
}

/** Sets up daily backups, and saves the new recovery key to a file. */
export function backupSteps(page: Page, keyFile: string): Step[] {
  return [
    () => openView(page, 'Settings'),
    () => openTab(page, 'Backup'),
    () => button(page, 'Set up backups').click(),
    async () => {
      const [download] = await Promise.all([page.waitForEvent('download'), submit(page, 'Download a new key')]);
      await download.saveAs(keyFile);
    },
    () => submit(page, 'Save and back up'),
  ];
}
