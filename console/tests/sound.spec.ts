// The alarm sound.
import type { Page } from '@playwright/test';
import { button, expect, go } from './fixtures';
import type { Network } from './network';
import { raise, set, test } from './solo';

/** The number of notes in each signal. */
const [QUIET, WARNING, ERROR, CRITICAL, LOST] = [[], [1], [2], [3], [4]];

/** Runs in the page: `loops()` counts the notes of each loop that is playing. */
function listen() {
  const playing = new Set<AudioBufferSourceNode>();
  window.AudioBufferSourceNode = class extends AudioBufferSourceNode {
    override start(when?: number) {
      super.start(when);
      playing.add(this);
    }
    override stop() {
      super.stop();
      playing.delete(this);
    }
  };
  const notes = ({ buffer }: AudioBufferSourceNode) => {
    let [count, last] = [0, -Infinity];
    buffer?.getChannelData(0).forEach((sample, i) => {
      if (Math.abs(sample) < 0.05) return;
      if (i - last > buffer.sampleRate / 50) count++;
      last = i;
    });
    return count;
  };
  Object.assign(window, {
    loops: () => [...playing].filter((s) => s.loop && s.context.state === 'running').map(notes),
  });
}

/** Runs in the page: the autoplay policy. The browser's own takes Playwright's scripts for clicks. */
function blockUntilClick() {
  let clicked = false;
  addEventListener('pointerdown', () => (clicked = true), true);
  window.AudioContext = class extends AudioContext {
    constructor() {
      super();
      void this.suspend();
    }
    override async resume() {
      if (clicked) await super.resume();
    }
  };
}

const hears = (page: Page, signal: number[]) => expect.poll(() => page.evaluate('loops()')).toEqual(signal);
const row = (page: Page, text: string) => page.getByRole('row').filter({ hasText: text });

async function turnOn(page: Page) {
  await page.addInitScript(listen);
  await page.evaluate(listen);
  await go(page, 'alerts');
  await button(page, 'Sound').click();
}

async function act(net: Network, message: string, ...action: string[]) {
  const lines = (await net.at('hq', 'alerts', '--json')).split('\n').filter(Boolean);
  await net.at('hq', 'alerts', ...action, lines.map((line) => JSON.parse(line)).find((a) => a.message === message).id);
}

test('an alert sounds by its severity until it is acknowledged or silenced', async ({ own, alice: page }) => {
  await turnOn(page);
  await hears(page, QUIET);
  await raise(own, 'kiln', 85);
  await hears(page, WARNING);
  await button(page, 'Silence').click();
  await hears(page, QUIET);

  await set(own, 'kiln', 95);
  await hears(page, CRITICAL);
  await page.getByLabel('Filter alerts').press('m');
  await page.getByLabel('Filter alerts').clear();
  await hears(page, CRITICAL);
  await page.keyboard.press('Escape');
  await page.keyboard.press('m');
  await hears(page, QUIET);

  // A new alert sounds as itself, not as the worse one that is silenced.
  await raise(own, 'vat', 1);
  await hears(page, ERROR);
  await row(page, 'vat is cold').getByRole('button', { name: 'Acknowledge' }).click();
  await hears(page, QUIET);

  await page.reload();
  await page.getByRole('link', { name: 'Open', exact: true }).click();
  await hears(page, CRITICAL);
  await act(own, 'kiln is hot', 'shelve', '--for', '1h');
  await hears(page, QUIET);
  await act(own, 'kiln is hot', 'unshelve');
  await hears(page, CRITICAL);

  await button(page, 'Silence').click();
  await hears(page, QUIET);
  await own.at('hq', 'set', '/alerts/hot:escalate_after', '1s');
  await hears(page, CRITICAL);
  await button(page, 'Sound').click();
  await hears(page, QUIET);
});

test('a lost connection and an ended session sound', async ({ own, alice: page }) => {
  await turnOn(page);
  for (const silenced of [true, false]) {
    process.kill(own.node('hq').pid, 'SIGSTOP');
    try {
      await hears(page, LOST);
      if (silenced) await button(page, 'Silence').click();
      await hears(page, silenced ? QUIET : LOST);
    } finally {
      process.kill(own.node('hq').pid, 'SIGCONT');
    }
    await expect(page.getByText('Connection to hq lost')).toHaveCount(0);
    await hears(page, QUIET);
  }

  await own.at('hq', 'call', '/system:end_sessions', 'user=alice');
  await expect(page.getByText('Your session has ended')).toBeVisible();
  await hears(page, LOST);
  await button(page, 'Silence').click();
  await hears(page, QUIET);
});

test('a wall display says that the browser blocks sound', async ({ own, alice: page }) => {
  await turnOn(page);
  await page.addInitScript(blockUntilClick);
  await go(page, 'situation?wall=1');
  await page.reload();
  const blocked = button(page, /^Sound is blocked/);
  await expect(blocked).toBeVisible();
  await raise(own, 'kiln', 95);
  await expect(row(page, 'kiln is hot')).toBeVisible();
  await hears(page, QUIET);
  await blocked.click();
  await hears(page, CRITICAL);
  await expect(blocked).toHaveCount(0);
  await expect(button(page, 'Silence')).toBeVisible();
});
