// How a node's scheduled backups are set up.
import { asProblem } from '../../api/http';
import { ask, change, create, describe } from '../../api/tree';
import type { Context } from '../../api/types';
import { DAY, duration, parseDuration } from '../../format/time';

const STORAGE = '/history/storage';

export const SAME_DISK =
  'A folder on the same disk as the node does not survive the loss of that disk. Copy the backups to another machine, or use a folder on another disk.';

export interface Plan {
  system: Context;
  /** Empty until backups are set up. */
  folder: string;
  /** The folder that the node creates by itself. */
  ownFolder: string;
  sameDisk: boolean;
  schedule: string;
  hasKey: boolean;
  events: boolean;
  history: boolean;
}

export async function loadPlan(signal: AbortSignal): Promise<Plan> {
  const [system, plan] = await Promise.all([describe('/system', signal), ask('/system:backup_plan', {}, signal)]);
  const setting = (name: string) => system.settings.find((one) => one.name === name)?.value ?? '';
  const every = parseDuration(String(setting('backup_every')));
  const when = every ? `every ${every === DAY ? 'day' : duration(every)}` : 'only on request';
  return {
    system,
    folder: String(setting('backup_dir')),
    ownFolder: String(plan.own_dir),
    sameDisk: Boolean(plan.same_disk),
    schedule: `The node makes a backup ${when}, and keeps the newest ${String(setting('backup_keep'))}.`,
    hasKey: Boolean(system.variables.find((one) => one.name === 'recovery_recipient')?.value),
    events: Boolean(setting('backup_events')),
    history: Boolean(plan.history),
  };
}

export async function includeHistory(backup: boolean): Promise<void> {
  const storage = await describe(STORAGE).catch((error) =>
    asProblem(error).kind === 'not-found' ? undefined : Promise.reject(error),
  );
  if (storage) await change(STORAGE, storage.revision, { settings: { backup } });
  else await create(STORAGE, 'history-storage', '', { values: { backup }, texts: {} });
}
