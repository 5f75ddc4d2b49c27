// The line difference of two texts.

export interface Line {
  /** "…" stands for unchanged lines that are left out. */
  sign: '-' | '+' | ' ' | '…';
  text: string;
}

/** Unchanged lines that are shown on each side of a change. */
const CONTEXT = 2;
/** Beyond so many pairs of lines, the texts count as replaced whole, so that the page does not freeze. */
const MAX_PAIRS = 4_000_000;

const marked = (sign: Line['sign'], texts: string[]) => texts.map((text) => ({ sign, text }));

/** Aligns the lines by their longest common subsequence. */
function align(before: string[], after: string[]): Line[] {
  if (before.length * after.length > MAX_PAIRS) return [...marked('-', before), ...marked('+', after)];

  const width = after.length + 1;
  const lengths = new Uint16Array((before.length + 1) * width);
  const common = (i: number, j: number) => lengths[i * width + j] ?? 0;
  for (let i = before.length - 1; i >= 0; i--) {
    for (let j = after.length - 1; j >= 0; j--) {
      const same = before[i] === after[j];
      lengths[i * width + j] = same ? common(i + 1, j + 1) + 1 : Math.max(common(i + 1, j), common(i, j + 1));
    }
  }

  const lines: Line[] = [];
  let [i, j] = [0, 0];
  while (i < before.length && j < after.length) {
    if (before[i] === after[j]) {
      lines.push({ sign: ' ', text: before[i++] ?? '' });
      j++;
    } else if (common(i + 1, j) >= common(i, j + 1)) lines.push({ sign: '-', text: before[i++] ?? '' });
    else lines.push({ sign: '+', text: after[j++] ?? '' });
  }
  return [...lines, ...marked('-', before.slice(i)), ...marked('+', after.slice(j))];
}

export function diffLines(before = '', after = ''): Line[] {
  const split = (text: string) => (text ? text.split('\n') : []);
  const lines = align(split(before), split(after));
  const isShown = (at: number) => lines.slice(Math.max(at - CONTEXT, 0), at + CONTEXT + 1).some((l) => l.sign !== ' ');

  return lines.flatMap((line, at): Line[] => {
    if (isShown(at)) return [line];
    return at === 0 || isShown(at - 1) ? [{ sign: '…', text: '' }] : [];
  });
}
