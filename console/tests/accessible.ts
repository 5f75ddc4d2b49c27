import { expect, type Page } from '@playwright/test';
import axe from 'axe-core';
import { test } from './story';

/** Runs axe-core and takes a picture, in both themes and at the width of a phone. */
export async function inspect(page: Page, name: string): Promise<void> {
  await page.evaluate(axe.source);
  for (const [colorScheme, width] of [
    ['dark', 390],
    ['light', 1440],
  ] as const) {
    await page.setViewportSize({ width, height: 900 });
    await page.emulateMedia({ colorScheme, reducedMotion: 'reduce' });
    await page.screenshot({ path: test.info().outputPath(`${name}-${colorScheme}-${width}.png`) });
    const { violations } = await page.evaluate(() => (globalThis as unknown as { axe: typeof axe }).axe.run());
    const found = violations.map((v) => `${v.id}: ${v.nodes[0]?.html} ${v.nodes[0]?.failureSummary}`);
    expect.soft(found, `${name}, ${colorScheme}, ${width}`).toEqual([]);
  }
}
