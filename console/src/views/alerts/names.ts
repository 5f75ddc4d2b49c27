// How alerts are named and searched.
import type { Alert } from '../../api/types';
import { base } from '../../format/paths';
import { severityRank } from '../../format/tones';
import { labelOf, shownLabel } from '../../state/labels.svelte';
import type { Sites } from '../../state/overview.svelte';

/** The label of an alert's device, followed by that of the part. */
export function subjectOf({ path, device, label, behind, node }: Alert): string {
  if (behind) return `Link at ${node}`;
  if (!device) return shownLabel(path, label) || labelOf(path);
  // Devices without a profile put their fields into "values".
  return path === device || base(path) === 'values' ? labelOf(device) : `${labelOf(device)}, ${labelOf(path)}`;
}

/** A test for the words of a filter and a minimum severity. An alert of unknown severity passes any minimum. */
export function matcher(text: string, severity: string, sites: Sites): (alert: Alert) => boolean {
  const words = text.toLowerCase().split(/\s+/).filter(Boolean);
  const textOf = (a: Alert) =>
    [a.message, a.path, a.label, a.node, sites.siteOf(a), a.assigned_to].join(' ').toLowerCase();
  return (alert) =>
    (!severity || severityRank(alert.severity) <= severityRank(severity)) &&
    words.every((word) => textOf(alert).includes(word));
}
