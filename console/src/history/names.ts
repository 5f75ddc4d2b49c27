import { quantity } from '../format/values';
import { caption } from '../format/words';
import { fullLabelOf } from '../state/labels.svelte';
import type { Sites } from '../state/overview.svelte';
import type { Labels } from './prometheus';

/** Names series by what tells them apart: device and part, variable, site and other labels. */
export function namesOf(all: Labels[], sites: Sites): string[] {
  const parts = all.map(({ __name__: name, path, node, alertname, ...others }) => [
    path ? fullLabelOf(path) : '',
    alertname ?? (name ? caption(name) : ''),
    path ? sites.title(sites.of(path)) : node ? sites.titleOf(node) : '',
    // The other labels of a context follow from its path.
    Object.entries(others)
      .filter(([key]) => !path && !(node && key === 'node_id'))
      .map(([, value]) => value)
      .join(', '),
  ]);
  const differing = [0, 1, 2, 3].filter((i) => parts.some((one) => one[i] !== parts[0]?.[i]));
  return parts.map((one) => {
    const telling = differing.length ? differing.map((i) => one[i]) : one[0] ? one.slice(0, 2) : one;
    return telling.filter(Boolean).join(' · ') || 'Value';
  });
}

export function formatted(value: number | null | undefined, unit: string): string {
  if (value === null || value === undefined) return '–';
  return unit === 'bool' ? (value > 0 ? 'Yes' : 'No') : quantity(value, unit);
}

const COLOURS = 6;

/** Series are drawn in cool colours: red, orange, yellow and violet mean "abnormal". */
export const colourOf = (index: number) => `--series-${(index % COLOURS) + 1}`;

/** Once the colours run out, the pattern of the line changes. */
export const isDotted = (index: number) => Math.floor(index / COLOURS) % 2 === 1;
