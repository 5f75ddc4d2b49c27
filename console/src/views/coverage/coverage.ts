import { api } from '../../api/http';
import type { CoverageHole } from '../../api/types';
import type { Tone } from '../../format/tones';

export const loadCoverage = (query: { path?: string; summary?: boolean }, signal: AbortSignal) =>
  api('GET', '/coverage', { query, signal });

/** Only a hole and what is unknown have a colour. */
export function toneOfCoverage(state: string, aspect: string): Tone {
  if (state === 'hole') return ['notified', 'routes'].includes(aspect) ? 'error' : 'warning';
  if (state === 'unknown') return 'unknown';
  return state === 'covered' ? 'normal' : 'off';
}

/** Holes that say the same, each at its own site. The first stands for what they share. */
export type Group = [CoverageHole, ...CoverageHole[]];

export function groupsOf(holes: CoverageHole[]): Group[] {
  const keyOf = (hole: CoverageHole) => [hole.state, hole.aspect, hole.cause, hole.detail, hole.accepted_by].join('\n');
  return [...Map.groupBy(holes, keyOf).values()] as Group[];
}

/** A site can have the same hole twice: for itself, and for its devices. */
export const oneForEachSite = (group: Group) => [...new Map(group.map((hole) => [hole.site, hole])).values()];
