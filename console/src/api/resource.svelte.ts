import { untrack } from 'svelte';
import { asProblem, Problem } from './http';

/** A slow answer postpones the next timed refresh by this multiple, which spares a busy node. */
const REST = 5;
/** A timed refresh that takes this many milliseconds longer than its interval marks the value as outdated. */
const OVERDUE = 10_000;

const refreshers = new Set<() => void>();

/** Reloads every resource on the page. */
export function refreshAll(): void {
  for (const refresh of refreshers) refresh();
}

document.addEventListener('visibilitychange', () => document.hidden || refreshAll());

/** Wraps a request that may change something. A failed one may have, too. */
export const changing = <T>(request: Promise<T>) => request.finally(refreshAll);

export interface Loading<T> {
  readonly value: T | undefined;
  readonly problem: Problem | undefined;
}

/**
 * Data that a component loads. It starts over when state that `load` reads before its first await
 * changes. It refreshes in place after changes, after a reconnect, and every `every` milliseconds.
 * A failed refresh keeps the value and sets `problem`, unless the value may no longer be seen.
 */
export class Resource<T> implements Loading<T> {
  value = $state.raw<T>();
  problem = $state.raw<Problem>();
  refresh = () => {};

  constructor(load: (signal: AbortSignal) => Promise<T>, every = 0) {
    $effect(() => {
      const ended = new AbortController();
      let running = false;
      let again = false;
      let restUntil = 0;
      const run = async () => {
        again = running;
        if (running) return;
        running = true;
        const began = performance.now();
        const overdue = every && this.#flagAfter(every + OVERDUE, ended.signal);
        try {
          const value = await load(ended.signal);
          if (ended.signal.aborted) return;
          [this.value, this.problem] = [value, undefined];
        } catch (error) {
          if (ended.signal.aborted) return;
          this.problem = asProblem(error);
          if (['not-found', 'denied'].includes(this.problem.kind)) this.value = undefined;
        } finally {
          clearTimeout(overdue);
        }
        running = false;
        restUntil = performance.now() + Math.min(REST * (performance.now() - began), 15_000);
        if (again) void run();
      };
      const refresh = (this.refresh = () => untrack(() => void run()));
      this.value = this.problem = undefined;
      void run();
      refreshers.add(refresh);
      const timer = every
        ? setInterval(() => document.hidden || running || performance.now() < restUntil || refresh(), every)
        : undefined;
      return () => {
        ended.abort();
        clearInterval(timer);
        refreshers.delete(refresh);
      };
    });
  }

  #flagAfter(ms: number, ended: AbortSignal) {
    return setTimeout(() => {
      if (ended.aborted || this.value === undefined) return;
      this.problem ??= new Problem({ kind: 'timeout', detail: 'The node is slow to answer' });
    }, ms);
  }
}

/** A request that a user starts: whether it is under way, and why it failed. */
export class Action {
  busy = $state(false);
  problem = $state.raw<Problem>();

  async run(work: () => Promise<unknown>): Promise<void> {
    if (this.busy) return;
    [this.busy, this.problem] = [true, undefined];
    try {
      await work();
    } catch (error) {
      this.problem = asProblem(error);
    } finally {
      this.busy = false;
    }
  }
}
