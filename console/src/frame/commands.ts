import { openManual } from '../api/help';
import { toggleSound } from '../state/alarm.svelte';
import { openDialog, toastFailure } from '../state/overlays.svelte';
import { toggleTheme } from '../state/preferences.svelte';
import { route } from '../state/route.svelte';
import { session } from '../state/session.svelte';
import type { IconName } from '../ui/icons';
import PasswordDialog from '../views/admin/PasswordDialog.svelte';
import { addDevice, defineAlert, offeredSections } from '../views/admin/sections';
import UserDialog from '../views/admin/UserDialog.svelte';
import { mayAddProbe } from '../views/network/probes';
import ProbeWizard from '../views/network/ProbeWizard.svelte';
import { offeredViews } from './views';
import { enterWall } from './wall';

export interface Command {
  group: string;
  label: string;
  icon: IconName;
  hint?: string;
  keys?: string;
  run: () => unknown;
}

/** The dialog's code is fetched on demand, which keeps the first page small. */
async function importDevices() {
  const { default: ImportDialog } = await import('../views/admin/ImportDialog.svelte');
  openDialog(ImportDialog, { site: '/' });
}

/** What the palette offers this user, given the paths of the remote sites. */
export function commands(sites: string[]): Command[] {
  const configures = session.canAnywhere('configure');
  const actions: [boolean, string, IconName, () => unknown][] = [
    [configures, 'Add a device', 'device', () => addDevice()],
    [configures, 'Import devices from a spreadsheet', 'upload', () => importDevices().catch(toastFailure)],
    [configures, 'Define an alert', 'alerts', () => defineAlert()],
    [mayAddProbe(sites), 'Add a probe', 'node', () => openDialog(ProbeWizard, {})],
    [session.can('/users', 'administer'), 'Add a user', 'users', () => openDialog(UserDialog, {})],
    [true, 'Wall mode', 'wall', enterWall],
    [true, 'Switch between dark and light theme', 'theme', toggleTheme],
    [true, 'Turn the alert sound on or off', 'sound', toggleSound],
    [true, 'Change your password', 'key', () => openDialog(PasswordDialog, {})],
    [true, 'Help: open the manual', 'help', () => openManual()],
    [true, 'Sign out', 'signOut', () => session.signOut().catch(toastFailure)],
  ];
  return [
    ...offeredViews().map(({ id, title, key }) => ({
      group: 'Go to',
      label: title,
      icon: id,
      keys: `G ${key.toUpperCase()}`,
      run: () => route.go(route.to(id)),
    })),
    ...actions.filter(([offered]) => offered).map(([, label, icon, run]) => ({ group: 'Actions', label, icon, run })),
    ...offeredSections(sites).map(({ id, title, icon }) => ({
      group: 'Admin',
      label: title,
      icon,
      run: () => route.go(route.to('admin', { section: id })),
    })),
  ];
}
