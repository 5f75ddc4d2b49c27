// Tasks that must stay short, from the Devices page. Each step is one click or one field.
import type { Page } from '@playwright/test';
import { button, fill, submit } from './fixtures';
import type { Step } from './short-tasks';

const dialog = (page: Page) => page.getByRole('dialog');

const scanSteps = (page: Page, addresses: string): Step[] => [
  () => button(page, 'Scan').click(),
  () => fill(page, { Addresses: addresses }),
  () => submit(page, 'Scan'),
];

/** Scans a subnet, and adds the machines with the given addresses. */
export function subnetSteps(page: Page, subnet: string, wanted: string[]): Step[] {
  const box = (name: string) => dialog(page).getByRole('checkbox', { name, exact: true });
  return [
    ...scanSteps(page, subnet),
    () => box('Select all that are new').uncheck({ timeout: 60_000 }),
    ...wanted.map((address) => () => box(`Add ${address}`).check()),
    () => submit(page, `Add ${wanted.length} device${wanted.length === 1 ? '' : 's'}`),
  ];
}

/** Pastes URLs that all answer, and adds them. */
export function websitesSteps(page: Page, urls: string[]): Step[] {
  return [...scanSteps(page, urls.join('\n')), () => submit(page, `Add ${urls.length} devices`)];
}

/** Moves the devices that a search finds into a new folder, and tags them. */
export function organiseSteps(page: Page, search: string, folder: string, tag: string): Step[] {
  return [
    () => page.getByLabel('Search devices').fill(search),
    () => page.getByLabel('Select all', { exact: true }).check(),
    () => button(page, 'Move…').click(),
    () => fill(page, { 'New folder': folder }),
    async () => {
      await submit(page, 'Move');
      await dialog(page).waitFor({ state: 'hidden' });
    },
    () => button(page, 'Tags…').click(),
    () => dialog(page).getByLabel('KEY=VALUE').fill(tag),
    () => submit(page, 'Save'),
  ];
}
