import type { Problem } from './http';
import { live } from './live.svelte';
import type { Reading } from './types';

/** Changes reach the page at most this often, however fast they arrive. */
const PAINT = 200;
/** How many samples of a number are remembered for its sparkline. */
const TRAIL = 60;
/** The node's limit on the addresses of one stream. */
const ADDRESSES = 1000;

const batches = (all: string[]) =>
  Array.from({ length: Math.ceil(all.length / ADDRESSES) }, (_, i) => all.slice(i * ADDRESSES, (i + 1) * ADDRESSES));

/** The live settings and variables of some contexts or addresses, for as long as the component exists. */
export class Readings {
  problem = $state.raw<Problem>();
  #painted = $state(0);
  #wanted: () => string;
  /** The addresses for which every stream has sent its snapshot, or has failed. */
  #answered = $state('');
  #latest = new Map<string, Reading>();
  #trails = new Map<string, number[]>();

  constructor(paths: () => string[]) {
    const joined = $derived(paths().join(' '));
    this.#wanted = () => joined;
    $effect(() => {
      if (!joined) return;
      const waiting = new Set(batches(joined.split(' ')));
      let timer: ReturnType<typeof setTimeout> | undefined;
      const paint = () => {
        timer = undefined;
        this.#painted++;
        if (!waiting.size) this.#answered = joined;
      };
      const problems = new Map<string[], Problem>();
      const streams = [...waiting].map((address) =>
        live.subscribe(
          'watch',
          { address },
          {
            event: (name, data) => {
              const { readings, complete } = data as { readings: Reading[]; complete?: boolean };
              for (const reading of readings) this.#take(reading);
              if (complete) waiting.delete(address);
              problems.delete(address);
              this.problem = [...problems.values()][0];
              timer ??= setTimeout(paint, name === 'snapshot' ? 0 : PAINT);
            },
            problem: (problem) => {
              // Without the stream the values would freeze and still look current.
              const lost = new Set(address);
              for (const [key, { path }] of this.#latest) if (lost.has(key) || lost.has(path)) this.#latest.delete(key);
              waiting.delete(address);
              problems.set(address, (this.problem = problem));
              paint();
            },
          },
        ),
      );
      return () => {
        for (const unsubscribe of streams) unsubscribe();
        this.problem = undefined;
        this.#answered = '';
        clearTimeout(timer);
        this.#latest.clear();
        this.#trails.clear();
      };
    });
  }

  /** Until this is false, a missing reading does not mean that there is no value. */
  get loading(): boolean {
    return this.#wanted() !== this.#answered;
  }

  #take(reading: Reading): void {
    const address = `${reading.path}:${reading.name}`;
    this.#latest.set(address, reading);
    const number = Number(reading.value ?? NaN);
    if (reading.quality === 'good' && ['float64', 'int64'].includes(reading.type) && Number.isFinite(number)) {
      this.#trails.set(address, [...(this.#trails.get(address) ?? []).slice(1 - TRAIL), number]);
    }
  }

  get(path: string, name: string): Reading | undefined {
    void this.#painted;
    return this.#latest.get(`${path}:${name}`);
  }

  /** The good samples of a number that arrived since the subscription began. */
  trail(path: string, name: string): number[] | undefined {
    void this.#painted;
    return this.#trails.get(`${path}:${name}`);
  }
}
