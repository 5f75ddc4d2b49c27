// What an import says about rows: problems, which keep a row out, and warnings, which do not.
import { asProblem } from '../../../api/http';

export interface Note {
  line: number;
  text: string;
}

export class Notes {
  readonly problems: Note[] = [];
  readonly warnings: Note[] = [];
  /** The rows that have a problem. */
  readonly refused = new Set<number>();

  refuse(line: number, text: string): void {
    this.problems.push({ line, text });
    this.refused.add(line);
  }

  warn(line: number, text: string): void {
    this.warnings.push({ line, text });
  }

  /** Runs a check of a row. What it throws becomes a problem of that row. */
  attempt<T>(line: number, check: () => T): T | undefined {
    try {
      return check();
    } catch (error) {
      this.refuse(line, asProblem(error).message);
      return undefined;
    }
  }
}

/** Ascending line numbers as a text like "2–5, 9". */
export function ranges(lines: number[]): string {
  const runs: [first: number, last: number][] = [];
  for (const line of lines) {
    const run = runs.at(-1);
    if (run && line <= run[1] + 1) run[1] = line;
    else runs.push([line, line]);
  }
  return runs.map(([first, last]) => (first === last ? first : `${first}–${last}`)).join(', ');
}

/** Each text once, with its rows, so that one mistake in many rows does not bury the others. */
export function grouped(notes: Note[]): { rows: string; text: string }[] {
  const inOrder = notes.toSorted((a, b) => a.line - b.line);
  const byText = Map.groupBy(inOrder, ({ text }) => text);
  return [...byText].map(([text, same]) => ({ text, rows: ranges(same.map(({ line }) => line)) }));
}
