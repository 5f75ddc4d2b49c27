import { actOnIncident } from '../../api/incidents';
import type { IncidentAction } from '../../api/types';
import { toastFailure } from '../../state/overlays.svelte';
import { session } from '../../state/session.svelte';

export const mayOpen = () => session.canAnywhere('operate');

/** Acts on an incident, and reports what had no effect. Its page shows the rest. */
export async function perform(id: string, action: IncidentAction): Promise<void> {
  const { warnings } = await actOnIncident(id, action);
  if (warnings?.length) toastFailure(warnings.join('\n'));
}
