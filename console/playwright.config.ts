import { defineConfig } from '@playwright/test';
import { launchOptions } from './tests/network';

export default defineConfig({
  testDir: 'tests',
  workers: 1,
  forbidOnly: true,
  reporter: [['list'], ['./tests/flaky-reporter.ts']],
  timeout: 180_000,
  expect: { timeout: 30_000 },
  use: { launchOptions: launchOptions(), actionTimeout: 30_000 },
  projects: [
    { name: 'stories', testMatch: '*.spec.ts', retries: 1 },
    { name: 'firefox', testMatch: 'firefox.ts', retries: 1 },
    { name: 'bench', testMatch: 'bench.ts' },
    { name: 'screenshots', testMatch: 'screenshots.ts' },
    { name: 'manual', testMatch: 'manual.ts' },
  ],
});
