// The alerts of a period, from the event logs of all tiers.
import type { components } from '../../../../clients/typescript/schema';
import { api } from '../../api/http';
import type { AlertStats } from '../../api/types';
import { exact } from '../../format/time';
import { plural } from '../../format/words';
import { iso, type Period } from '../../history/period';
import type { Sites } from '../../state/overview.svelte';

export type Occurrence = components['schemas']['AlertOccurrence'];
export type Counts = components['schemas']['AlertCounts'];
export type Summarized = AlertStats & { summary: components['schemas']['AlertSummary'] };

/** Loads all pages. Later ones name the times of the first, so that they cover the same period. */
export async function loadSummary(list: string, period: Period, path: string, signal: AbortSignal) {
  const page = async (times: Record<string, string | undefined>): Promise<Summarized> => {
    const query = { list, path, limit: 10_000, ...times };
    const { summary, ...stats } = await api('GET', '/alert-stats', { query, signal });
    if (!summary) throw new Error('The node is too old to summarize alerts');
    return { ...stats, summary };
  };
  const all = await page(
    typeof period === 'number' ? { since: `${period}ms` } : { since: iso(period.from), until: iso(period.until) },
  );
  for (let after = all.summary.next; after;) {
    const more = await page({ since: all.from, until: all.until, after });
    all.summary.alerts.push(...more.summary.alerts);
    all.missing = [...new Set([...all.missing, ...more.missing])];
    if (more.truncated) [all.truncated, all.from] = [true, more.from];
    after = more.summary.next;
  }
  return all;
}

/** A sentence for each reason why the figures may be incomplete. */
export function gapsOf(stats: AlertStats, sites: Sites): string[] {
  // The marks isolate labels that are written from right to left.
  const names = (nodes: string[]) => nodes.map((node) => `\u2068${sites.titleOf(node)}\u2069`).join(', ');
  const time = (text: string) => exact(Date.parse(text));
  const { missing, more_missing, expired = [], retention_unknown = [] } = stats;
  return [
    stats.truncated && `There were too many alerts, so the period begins only at ${time(stats.from)}.`,
    missing.length && `No complete answer from ${names(missing)}.`,
    more_missing && `No complete answer from ${plural(more_missing, 'more node')}.`,
    ...expired.map(({ node, before }) => `${names([node])} has deleted its events from before ${time(before)}.`),
    retention_unknown.length && `It is not known how far back the events of ${names(retention_unknown)} go.`,
    stats.restricted && 'An export or your rules leave out the alerts of some devices.',
  ].filter((gap) => typeof gap === 'string');
}
