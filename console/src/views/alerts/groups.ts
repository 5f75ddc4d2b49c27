// Groups of open alerts, so that many alerts of one site, device or definition hide no others.
import { needsAttention } from '../../api/alerts';
import type { Alert } from '../../api/types';
import { natural } from '../../format/order';
import { SEVERITIES, severityRank } from '../../format/tones';
import type { Sites } from '../../state/overview.svelte';

const KEYS = {
  site: (alert: Alert, sites: Sites) => sites.nodeOf(alert),
  device: (alert: Alert) => alert.device ?? alert.path,
  // The same definition at several sites is one group, and so is each of the shipped checks.
  definition: (alert: Alert) =>
    `${alert.definition.replace(/^.*?\/alerts\//, '')} ${alert.definition.endsWith('/alerts/checks') ? (alert.labels?.check ?? '') : ''}`,
};

export type Grouping = keyof typeof KEYS;

export interface Group {
  id: string;
  by: Grouping;
  /** Its most urgent root cause, which names it. */
  first: Alert;
  /** `causes` has the alerts that no other alert explains, and `alerts` has all of them. */
  causes: Alert[];
  alerts: Alert[];
}

export const groupingOf = (name = '') => (Object.hasOwn(KEYS, name) ? (name as Grouping) : undefined);

export const isGroup = (row: Alert | Group): row is Group => 'causes' in row;

/** Active before cleared, then by severity, then what nobody has acknowledged. */
export const urgency = (alert: Alert) =>
  2 * (severityRank(alert.severity) + (alert.active ? 0 : SEVERITIES.length)) + Number(!needsAttention(alert));

/** The groups, worst first. An alert that another explains is in the group of that root cause. */
export function groupsOf(items: Alert[], by: Grouping, sites: Sites): Group[] {
  const listed = new Map(items.map((alert) => [alert.id, alert]));
  const rootOf = (alert: Alert, depth = 0): Alert => {
    const cause = listed.get(alert.cause ?? '');
    return cause && depth < 32 ? rootOf(cause, depth + 1) : alert;
  };
  const groups = [...Map.groupBy(items, (alert) => KEYS[by](rootOf(alert), sites))].flatMap(([key, alerts]) => {
    const causes = alerts.filter((alert) => !listed.has(alert.cause ?? '')).sort((a, b) => urgency(a) - urgency(b));
    const [first] = causes;
    return first ? [{ id: `${by} ${key}`, by, first, causes, alerts }] : [];
  });
  return groups.sort((a, b) => urgency(a.first) - urgency(b.first) || natural(a.id, b.id));
}

/**
 * How many root causes each group shows, by its ID, so that all headings stay within so many rows.
 * The spare rows go to the groups in turn, the worst first. A single group hides no other.
 */
export function sharesOf(groups: Group[], rows: number): Map<string, number> {
  const shares = new Map(groups.map(({ id }) => [id, groups.length > 1 ? 0 : Infinity]));
  let spare = groups.length > 1 ? rows - groups.length : 0;
  for (let round = 1; round <= rows && spare > 0; round++)
    for (const { id, causes } of groups) if (causes.length >= round && spare-- > 0) shares.set(id, round);
  return shares;
}
