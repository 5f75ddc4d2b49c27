import type { FullConfig, FullResult, Reporter, Suite } from '@playwright/test/reporter';

const MAX_FLAKY = 3;

/** Reports stories as internal/testrun reports Go tests. The list reporter prints their output. */
export default class FlakyReporter implements Reporter {
  private suite?: Suite;

  onBegin(_: FullConfig, suite: Suite): void {
    this.suite = suite;
  }

  async onEnd(result: FullResult): Promise<Pick<FullResult, 'status'>> {
    const words = { flaky: 'FLAKY', unexpected: 'FAILED', skipped: 'SKIPPED' };
    const stories = this.suite?.allTests() ?? [];
    for (const story of stories) {
      const outcome = story.outcome();
      if (outcome !== 'expected') console.log(`${words[outcome]} console ${story.title}`);
    }

    const flaky = stories.filter((story) => story.outcome() === 'flaky');
    if (flaky.length <= MAX_FLAKY) return result;
    console.log(`FAILED console: more than ${MAX_FLAKY} stories needed a second run`);
    return { status: 'failed' };
  }
}
