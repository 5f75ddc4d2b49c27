// The one-click fix for each cause of a hole.
import { describe, write } from '../../api/tree';
import { join } from '../../format/paths';
import CreateDialog from '../../forms/CreateDialog.svelte';
import { openDialog, toast } from '../../state/overlays.svelte';
import { route } from '../../state/route.svelte';
import { session } from '../../state/session.svelte';
import Confirm from '../../ui/Confirm.svelte';
import QuietDialog from '../checks/QuietDialog.svelte';
import { oneForEachSite, type Group } from './coverage';

interface Remedy {
  label: string;
  run: () => void;
}

/** The node's own hints for these causes are commands. Here a button does the same. */
export const HINTS = new Map([
  ['no-copy', 'keep a copy of it at this node'],
  ['no-own-copy', 'include the history in the backups, or run a cluster'],
  ['no-own-backup', 'set up backups to a folder on another machine, or run a cluster'],
  ['no-backup', 'a site sends backups by itself once it has a recovery key, which its own administrator creates'],
  ['old-backup', 'the health checks of the site say why'],
  [
    'not-asked',
    'this needs a right on the checks of each node on the way, exports that include them, and a current release',
  ],
  ['quiet-checks', 'review them, and switch their notifications on'],
]);

export const mayCreateIn = (site: string, folder: string, right = 'configure') =>
  session.can(join(site, folder, 'new'), right);

const going = (label: string, to: string): Remedy => ({ label, run: () => route.go(to) });

/** Opens the form of a kind, at the first of the sites where the user may create one. */
function adding(kind: string, folder: string, sites: string[], preset: Record<string, string> = {}) {
  const site = sites.find((at) => mayCreateIn(at, folder, kind === 'heartbeat' ? 'administer' : 'configure'));
  if (!site) return undefined;
  const noun = kind.replace('-', ' ');
  const run = () =>
    openDialog(CreateDialog, {
      noun,
      site,
      folder,
      preset,
      accepts: ({ name }) => name === kind,
      opens: () => route.with({}),
    });
  return { label: `Add ${noun}`, run };
}

function takeOver(path: string) {
  openDialog(Confirm, {
    title: `Take over ${path}?`,
    text: 'You become its author. It then sends all matching alerts that you may see, to all of its channels.',
    submit: 'Take over',
    run: async () => {
      const channel = (await describe(path)).settings.find(({ name }) => name === 'channel');
      await write(`${path}:channel`, { text: String(channel?.value ?? '') });
      toast(`You are now the author of ${path}`);
    },
  });
}

/** A fix that is stored at this node closes the hole at all sites of the group. */
export function remedyOf(group: Group): Remedy | undefined {
  const [{ cause, site, context, path, devices }] = group;
  const several = oneForEachSite(group).length > 1;
  const home = session.tenant?.home ?? '/';
  switch (cause) {
    case 'no-route':
      return adding('route', '/routes', devices && !several ? [home, site] : [home]);
    case 'no-heartbeat':
      return adding('heartbeat', '/channels', ['/']);
    case 'no-copy':
      return adding('history-copy', '/history', ['/'], {
        paths: group.map((hole) => join(hole.site, '**')).join(', '),
      });
    case 'quiet-checks':
      return { label: 'Review checks', run: () => openDialog(QuietDialog, {}) };
    case 'no-own-backup':
    case 'no-own-copy':
      return session.can('/system', 'administer') ? going('Set up backups', route.to('backup')) : undefined;
  }
  if (several) return undefined; // each site's link leads to its own hole

  switch (cause) {
    case 'only-reachability':
      return going('Choose a value', route.to('tree', { path }));
    case 'no-alert':
      return going('Open built-in alerts', route.to('built-in', { site: devices ? site : undefined }));
    case 'no-backup':
    case 'old-backup':
      if (session.can(join(site, 'system'), 'administer')) return going('Check health', route.to('health', { site }));
      break;
    case 'stopped-route':
    case 'stopped-channel':
      if (session.can(path, 'configure')) return { label: 'Take over', run: () => takeOver(path) };
  }
  return context ? going('Open', route.panel({ context })) : undefined;
}
