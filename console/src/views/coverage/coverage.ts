import { api } from '../../api/http';
import type { Coverage } from '../../api/types';
import type { Tone } from '../../format/tones';

export const loadCoverage = (query: { path?: string; summary?: boolean; mqtt?: boolean }, signal: AbortSignal) =>
  api<Coverage>('GET', 'coverage', { query, signal });

/** Only a hole and what is unknown have a colour. */
export function toneOfCoverage(state: string, aspect: string): Tone {
  if (state === 'hole') return ['notified', 'routes'].includes(aspect) ? 'error' : 'warning';
  if (state === 'unknown') return 'unknown';
  return state === 'covered' ? 'normal' : 'off';
}
