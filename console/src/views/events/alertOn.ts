// Turns a search for events into the settings of an alert definition that matches the same events.
import { join, within } from '../../format/paths';
import type { Filter } from './query';

/** Whether a node, whose tree is at `root`, can have events that a search finds. `owner` is the node of its path. */
export const isSearched = ({ path = '/' }: Filter, root: string, owner: string) => within(root, path) || root === owner;

/** A condition that names paths would mean other contexts on another node. */
export const namesPaths = ({ where = '' }: Filter) =>
  /(?<![\w.])path\b/.test(where.replace(/"(\\.|[^"\\])*"|'[^']*'/g, ''));

/** The settings for the node whose tree is at `root`. Each node watches only its own events, so none counts twice. */
export function definitionOf(filter: Filter, root: string): Record<string, string | boolean> {
  const { severity, source, name, path = '/', log = 'event', text = '', where } = filter;
  const conditions = [
    severity && `severity >= ${severity.toLowerCase()}`,
    source && `source == ${JSON.stringify(source)}`,
    name && `name == ${JSON.stringify(name)}`,
    !within(root, path) && `path.below(${JSON.stringify(join(path.slice(root.length)))})`,
    where && `(${where}\n)`.replace(/^\(([^/]*)\n\)$/, '($1)'), // a comment must not swallow the bracket
  ].filter(Boolean);
  const when = conditions.join(' && ') || (text ? '' : 'true');
  return { log, mounted: false, ...(when ? { when } : {}), ...(text ? { text } : {}) };
}

/** The settings of a fleet assignment that gives a definition to each site at or below the path of a search. */
export function assignmentOf(filter: Filter, name: string, label: string, more: Record<string, string>) {
  const below = filter.path ?? '/';
  const definition = { kind: 'alert', label, settings: { ...definitionOf(filter, below), ...more } };
  const file = JSON.stringify({ contexts: { [`/alerts/${name}`]: definition } }, null, 2);
  return { sites: join(below, '**'), file, staged: false };
}
