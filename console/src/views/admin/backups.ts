// How a node's scheduled backups are set up.
import { asProblem } from '../../api/http';
import { ask, change, create, describe, readExisting } from '../../api/tree';
import type { Context } from '../../api/types';
import { DAY, duration, parseDuration } from '../../format/time';

const STORAGE = '/history/storage';

export const SAME_DISK =
  'A folder on the same disk as the node does not survive the loss of that disk. Copy the backups to another machine, or use a folder on another disk.';

export interface Plan {
  system: Context;
  /** Empty until a user has chosen one. */
  folder: string;
  /** Without a chosen folder, the node backs up its settings into its own. */
  automatic: boolean;
  /** The folder that the node creates by itself. */
  ownFolder: string;
  sameDisk: boolean;
  schedule: string;
  hasKey: boolean;
  events: boolean;
  history: boolean;
}

/** Whether backup_dir has a folder that a user has chosen. Its default is a relative path. */
const isChosen = (folder: string) => folder.startsWith('/');

export async function loadPlan(signal: AbortSignal): Promise<Plan> {
  const [system, plan, storage] = await Promise.all([
    describe('/system', signal),
    ask('/system:backup_plan', {}, signal),
    readExisting([STORAGE], 'backup', signal),
  ]);
  const setting = (name: string) => system.settings.find((one) => one.name === name)?.value ?? '';
  const every = parseDuration(String(setting('backup_every')));
  const when = every ? `every ${every === DAY ? 'day' : duration(every)}` : 'only on request';
  const folder = String(setting('backup_dir'));
  return {
    system,
    folder: isChosen(folder) ? folder : '',
    automatic: Boolean(folder) && !isChosen(folder),
    ownFolder: String(plan.own_dir),
    sameDisk: Boolean(plan.same_disk),
    schedule: `The node makes a backup ${when}, and keeps the newest ${String(setting('backup_keep'))}.`,
    hasKey: Boolean(system.variables.find((one) => one.name === 'recovery_recipient')?.value),
    events: Boolean(setting('backup_events')),
    history: storage.get(STORAGE)?.value !== false,
  };
}

export async function includeHistory(backup: boolean): Promise<void> {
  const storage = await describe(STORAGE).catch((error) =>
    asProblem(error).kind === 'not-found' ? undefined : Promise.reject(error),
  );
  if (storage) await change(STORAGE, storage.revision, { settings: { backup } });
  else await create(STORAGE, 'history-storage', '', { values: { backup }, texts: {} });
}
