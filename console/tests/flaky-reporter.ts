import type { FullConfig, FullResult, Reporter, Suite, TestCase } from '@playwright/test/reporter';

const MAX_FLAKY = 3;

/** What the Go runtime prints when a node crashes. */
export const CRASH = /\bpanic: |\bfatal error: /;

/** The message of a story that fails because a page has thrown. */
export const SCRIPT_ERROR = 'a page had a script error';

/** A second run excuses a failure only if it passed, no node had crashed and no page had thrown. */
function verdict(story: TestCase): string | undefined {
  const outcome = story.outcome();
  if (outcome === 'expected') return undefined;
  if (outcome === 'skipped') return 'SKIPPED';

  const output = story.results.flatMap((run) => [...run.errors.map((error) => error.message), ...run.stderr]);
  const broken = CRASH.test(output.join('\n')) || output.join('\n').includes(SCRIPT_ERROR);
  const excused = outcome === 'flaky' && story.results.at(-1)?.status === 'passed' && !broken;
  return excused ? 'FLAKY' : 'FAILED';
}

/** Reports stories as internal/testrun reports Go tests. The list reporter prints their output. */
export default class FlakyReporter implements Reporter {
  private suite?: Suite;

  onBegin(_: FullConfig, suite: Suite): void {
    this.suite = suite;
  }

  async onEnd(result: FullResult): Promise<Pick<FullResult, 'status'>> {
    const verdicts: string[] = [];
    for (const story of this.suite?.allTests() ?? []) {
      const word = verdict(story);
      if (!word) continue;
      verdicts.push(word);
      console.log(`${word} console ${story.title}`);
    }

    const tooMany = verdicts.filter((word) => word === 'FLAKY').length > MAX_FLAKY;
    if (tooMany) console.log(`FAILED console: more than ${MAX_FLAKY} stories needed a second run`);
    return tooMany || verdicts.includes('FAILED') ? { status: 'failed' } : result;
  }
}
