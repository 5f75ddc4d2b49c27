// The wording for the outcome of a command to equipment.
import type { CommandReport } from '../api/types';

export const OUTCOMES: Record<CommandReport['outcome'], string> = {
  confirmed: 'Confirmed',
  sent: 'Sent, not confirmed',
  'not-followed': 'Not followed',
  unknown: 'Outcome unknown',
};

/** Whether a toast is enough. Anything else stays on the screen until the operator has read it. */
export const isUneventful = (report?: CommandReport): boolean =>
  !report || (report.outcome === 'confirmed' && !report.warnings?.length);
