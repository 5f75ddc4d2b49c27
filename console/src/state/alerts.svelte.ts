import { isParked, isSuppressed, needsAttention } from '../api/alerts';
import type { Problem } from '../api/http';
import { live } from '../api/live.svelte';
import type { Loading } from '../api/resource.svelte';
import type { Alert } from '../api/types';
import { severityRank } from '../format/tones';
import { announce } from './announce';

interface Change {
  alerts?: Alert[];
  closed?: string[];
  synced?: boolean;
}

/** Active before cleared, then by severity, then the newest first. */
const byUrgency = (a: Alert, b: Alert) =>
  Number(b.active) - Number(a.active) ||
  severityRank(a.severity) - severityRank(b.severity) ||
  (a.since < b.since ? 1 : a.since > b.since ? -1 : a.id < b.id ? -1 : 1);

/** Whether an alert is new, has got worse, or is no longer suppressed. */
const isNews = (alert: Alert, before?: Alert) =>
  !before || (alert.worsened ?? 0) > (before.worsened ?? 0) || isSuppressed(before);

/** Whether a silenced alert sounds again: it is news, was raised again, or has been escalated. */
const endsSilence = (alert: Alert, before?: Alert) =>
  isNews(alert, before) || (alert.active && !before?.active) || (alert.escalated && !before?.escalated);

/** The open alerts of all tiers, kept current for every view. */
class Alerts implements Loading<Alert[]> {
  value = $state.raw<Alert[]>();
  problem = $state.raw<Problem>();
  byId = $derived(new Map(this.value?.map((alert) => [alert.id, alert])));
  /** An outage does not end the alerts behind it, so they still count. */
  active = $derived(this.value?.filter((alert) => alert.active && !isParked(alert)) ?? []);
  unacknowledged = $derived(this.value?.filter(needsAttention) ?? []);
  /** The IDs of the unacknowledged alerts that were silenced in this tab. */
  #silenced = $state.raw(new Set<string>());
  unsilenced = $derived(this.unacknowledged.filter((alert) => !this.#silenced.has(alert.id)));
  /** The alerts that another one explains, by the ID of that one. */
  consequences = $derived(Map.groupBy(this.value ?? [], (alert) => alert.cause ?? ''));

  start(): () => void {
    let open = new Map<string, Alert>();
    const unsubscribe = live.subscribe(
      'alert-stream',
      {},
      {
        opening: () => (open = new Map()),
        event: (_, data) => {
          const change = data as Change;
          for (const alert of change.alerts ?? []) open.set(alert.id, alert);
          for (const id of change.closed ?? []) open.delete(id);
          if (!change.synced) return;
          const before = this.value && this.byId;
          [this.value, this.problem] = [[...open.values()].sort(byUrgency), undefined];
          const silent = this.unacknowledged.filter(
            (a) => this.#silenced.has(a.id) && !endsSilence(a, before?.get(a.id)),
          );
          this.silence(silent);
          if (before)
            announce(this.unacknowledged.filter((alert) => alert.active && isNews(alert, before.get(alert.id))));
        },
        problem: (problem) => (this.problem = problem),
      },
    );
    return () => {
      unsubscribe();
      this.value = this.problem = undefined;
    };
  }

  /** Makes these the silenced alerts. */
  silence(silent = this.unacknowledged): void {
    this.#silenced = new Set(silent.map((alert) => alert.id));
  }

  count(severity: string): number {
    return this.active.filter((alert) => alert.severity === severity).length;
  }

  /** Whether the alert is listed below its root cause instead of by itself. */
  isExplained(alert: Alert): boolean {
    return this.byId.has(alert.cause ?? '');
  }
}

export const alerts = new Alerts();
