// The base of every story. A script error or a policy violation on any page fails it.
import { test as base, expect } from '@playwright/test';
import { SCRIPT_ERROR } from './flaky-reporter';

export const test = base.extend<{ withoutScriptErrors: undefined }, { scriptErrors: string[] }>({
  // For the whole worker, so that it also sees the pages of beforeAll.
  scriptErrors: [
    async ({ browser }, use) => {
      const errors: string[] = [];
      browser.on('context', (context) => {
        context.on('weberror', (thrown) => errors.push(thrown.error().stack || String(thrown.error())));
        context.on('console', (message) => {
          if (/Content.Security.Policy|Trusted/.test(message.text())) errors.push(message.text());
        });
      });
      await use(errors);
    },
    { scope: 'worker', auto: true },
  ],
  withoutScriptErrors: [
    async ({ scriptErrors }, use) => {
      await use(undefined);
      expect(scriptErrors.splice(0), SCRIPT_ERROR).toEqual([]);
    },
    { auto: true },
  ],
});
