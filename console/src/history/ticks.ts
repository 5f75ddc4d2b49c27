// The ticks of a value axis, which are round in the unit that they are shown in.
import { quantity } from '../format/values';

const BINARY = ['', 'Ki', 'Mi', 'Gi', 'Ti', 'Pi', 'Ei'];
const isBinary = (unit: string) => unit === 'B' || unit === 'B/s';

const decimal = (from: number, until: number) =>
  Array.from({ length: until - from }, (_, i) => [1, 2, 5].map((n) => Number(`${n}e${from + i}`))).flat();
const MINUTES = [1, 2, 5, 10, 15, 30, ...[1, 2, 3, 6, 12].map((n) => n * 60), ...decimal(0, 9).map((n) => n * 1440)];

/** The distances that ticks may have, or nothing where the decimal ones are round. */
export function tickSteps(unit: string): number[] | undefined {
  if (isBinary(unit)) return Array.from({ length: 80 }, (_, i) => 2 ** (i - 10));
  if (unit === 's') return [...decimal(-9, 0), 1, 2, 5, 10, 15, 30, ...MINUTES.map((n) => n * 60)];
  if (unit === 'min') return [...decimal(-9, 0), ...MINUTES];
}

const digits = new Intl.NumberFormat('en', { maximumSignificantDigits: 12 }).format;

export function tickTexts(values: number[], unit: string): string[] {
  if (unit === 'bool') return values.map((value) => (value > 0 ? 'Yes' : 'No'));
  const [first = 0, second = first] = values;
  if (isBinary(unit)) {
    // One prefix for all: the largest in which they are whole numbers or quarters.
    const size = Math.min(Math.max(...values.map(Math.abs)), 4 * (second - first) || Infinity);
    const power = Math.max(
      0,
      BINARY.findLastIndex((_, i) => 1024 ** i <= size),
    );
    return values.map((value) => `${digits(value / 1024 ** power)} ${BINARY[power]}${unit}`);
  }
  // Rounding can give neighbouring ticks one text; then they get all their digits.
  const texts = values.map((value) => quantity(value, unit));
  return new Set(texts).size === texts.length ? texts : values.map((value) => `${digits(value)} ${unit}`);
}
