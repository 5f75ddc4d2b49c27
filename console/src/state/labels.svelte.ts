import { api, at } from '../api/http';
import { base } from '../format/paths';
import { MINUTE } from '../format/time';

const MAX = 5000;
const known = new Map<string, { label: string; asked: number }>();
let version = $state(0);

/** The label of a context, fetched on first use. Until then, and without one, it is its name. */
export function labelOf(path: string): string {
  void version;
  const entry = known.get(path) ?? { label: '', asked: -Infinity };
  if (path && performance.now() - entry.asked > 5 * MINUTE) {
    if (known.size >= MAX) known.clear();
    entry.asked = performance.now();
    known.set(path, entry);
    api<{ label?: string }>('GET', at('settings', path)).then(
      ({ label = '' }) => {
        entry.label = label;
        version++;
      },
      () => {}, // gone, or not visible: the name will do
    );
  }
  return entry.label || base(path);
}
