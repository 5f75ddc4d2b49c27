import { openManual } from '../api/help';
import { toggleSound } from '../state/alarm.svelte';
import { loadDialog, toastFailure } from '../state/overlays.svelte';
import { toggleTheme } from '../state/preferences.svelte';
import { route } from '../state/route.svelte';
import { session } from '../state/session.svelte';
import type { IconName } from '../ui/icons';
import { addAnything, addDevice, addMail, addRota, defineAlert } from '../views/admin/sections';
import { mayAddProbe } from '../views/network/probes';
import { MENU } from './views';
import { enterWall } from './wall';

export interface Command {
  group: string;
  label: string;
  icon: IconName;
  hint?: string;
  keys?: string;
  /** Further words that people search for. */
  words?: string;
  run: () => unknown;
}

const scanForDevices = () => loadDialog(import('../views/devices/ScanDialog.svelte'), { site: '/' });
const importDevices = () => loadDialog(import('../views/devices/import/ImportDialog.svelte'), { site: '/' });
const addProbe = () => loadDialog(import('../views/network/ProbeWizard.svelte'), {});
const changePassword = () => loadDialog(import('../views/admin/PasswordDialog.svelte'), {});

/** What the palette offers this user, given the paths of the remote sites. */
export function commands(sites: string[]): Command[] {
  const configures = session.canAnywhere('configure');
  const mails = session.can(`${session.tenant?.home ?? ''}/channels`, 'administer');
  const actions: [boolean, string, IconName, () => unknown, string?][] = [
    [
      configures,
      'Add a device',
      'device',
      () => addDevice(),
      'new monitor server linux host switch router snmp ping port',
    ],
    [configures, 'Monitor a website', 'device', () => addDevice(), 'add new url https ssl tls certificate uptime'],
    [mails, 'Get alerts by mail', 'channel', () => addMail(), 'add email e-mail smtp notifications notify'],
    [
      configures,
      'Change a threshold',
      'edit',
      () => route.go(route.to('tree', { path: '/devices', tab: 'checks' })),
      'thresholds limits levels',
    ],
    [session.can('/rotas', 'configure'), 'Add a rota', 'oncall', () => addRota(), 'new on-call oncall schedule shift'],
    [true, 'Report on uptime', 'reports', () => route.go(route.to('reports')), 'sla availability monthly pdf'],
    [configures, 'Scan for devices', 'search', scanForDevices, 'discover subnet network'],
    [configures, 'Import devices from a spreadsheet', 'upload', importDevices],
    [configures, 'Define an alert', 'alerts', () => defineAlert(), 'add new alarm trigger threshold limit'],
    [mayAddProbe(sites), 'Add a probe', 'node', addProbe, 'new remote site agent proxy'],
    [
      session.can('/users', 'administer'),
      'Add a user',
      'users',
      () => loadDialog(import('../views/admin/UserDialog.svelte'), {}),
      'new invite colleague account',
    ],
    [session.can('/', 'configure'), 'Add a context of any kind', 'add', addAnything],
    [true, 'Wall mode', 'wall', enterWall],
    [true, 'Switch between dark and light theme', 'theme', toggleTheme],
    [true, 'Turn the alert sound on or off', 'sound', toggleSound],
    [true, 'Change your password', 'key', changePassword],
    [true, 'Help: open the manual', 'help', () => openManual()],
    [true, 'Sign out', 'signOut', () => session.signOut().catch(toastFailure)],
  ];
  return [
    ...MENU.flatMap((entry) =>
      entry.views
        .filter((view) => view.offered?.(sites) ?? true)
        .map(({ id, title, tab, key }) => ({
          group: 'Go to',
          label: title,
          icon: entry.icon,
          hint: title === entry.title ? undefined : entry.title,
          keys: key && `G ${key.toUpperCase()}`,
          words: `${entry.title} ${tab ?? ''} ${id}`,
          run: () => route.go(route.to(id)),
        })),
    ),
    ...actions
      .filter(([offered]) => offered)
      .map(([, label, icon, run, words]) => ({ group: 'Actions', label, icon, run, words })),
  ];
}
