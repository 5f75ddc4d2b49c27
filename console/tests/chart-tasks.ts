// The first week's tasks with charts. Each begins at its view, and each step is one click or one field.
import type { Page } from '@playwright/test';
import { button, fill, submit } from './fixtures';
import { openTab, type Step } from './short-tasks';

const openDashboard = (page: Page, name: string) => page.getByRole('main').getByRole('link', { name }).first().click();

/** From Dashboards: makes a chart of a dashboard show this week beside the last. */
export function compareSteps(page: Page, dashboard: string, chart: string): Step[] {
  return [
    () => openDashboard(page, dashboard),
    () => button(page, 'Edit').click(),
    () => button(page, `Edit ${chart}`).click(),
    () => fill(page, { 'Compare with': 'With a week earlier' }),
    () => submit(page, 'Apply'),
    () => button(page, 'Save').click(),
    () => button(page, '7 d').click(),
  ];
}

/** From Dashboards: makes a dashboard of one value of a host, gives it a picker, and picks another host. */
export function anyHostSteps(page: Page, host: string, value: RegExp, other: string): Step[] {
  const pane = (name: string) => page.getByRole('dialog').getByRole('group', { name });
  return [
    () => button(page, 'New dashboard').click(),
    () => pane('Contexts').getByRole('button', { name: host }).click(),
    () => pane('Variables').getByRole('checkbox', { name: value }).check(),
    () => submit(page, 'Create'),
    () => button(page, 'Dashboard actions').click(),
    () => button(page, 'Add a host picker…').click(),
    () => submit(page, 'Save'),
    () => page.getByRole('combobox', { name: 'Host' }).selectOption({ label: other }),
  ];
}

export const diskRows = (page: Page) => page.getByRole('table', { name: 'Disks' }).locator('tbody').getByRole('row');

/** From Devices: lists the disks, and opens the chart of the one that will be full first. */
export function fullFirstSteps(page: Page): Step[] {
  return [() => openTab(page, 'Disks'), () => diskRows(page).first().getByRole('button').click()];
}
