// What one click does about each cause of a hole.
import { describe, write } from '../../api/tree';
import type { CoverageHole } from '../../api/types';
import { join } from '../../format/paths';
import CreateDialog from '../../forms/CreateDialog.svelte';
import { openDialog, toast } from '../../state/overlays.svelte';
import { route } from '../../state/route.svelte';
import { session } from '../../state/session.svelte';
import Confirm from '../../ui/Confirm.svelte';
import QuietDialog from '../checks/QuietDialog.svelte';

interface Remedy {
  label: string;
  run: () => void;
}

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

export function remedyOf({ cause, site, context, path, devices }: CoverageHole): Remedy | undefined {
  const home = session.tenant?.home ?? '/';
  switch (cause) {
    case 'no-route':
      return adding('route', '/routes', devices ? [home, site] : [home]);
    case 'no-heartbeat':
      return adding('heartbeat', '/channels', ['/']);
    case 'no-copy':
      return adding('history-copy', '/history', ['/'], { paths: join(site, '**') });
    case 'only-reachability':
      return going('Choose a value', route.to('tree', { path }));
    case 'no-alert':
      return going('Open definitions', route.to('tree', { path: join(devices ? site : home, 'alerts') }));
    case 'quiet-checks':
      return { label: 'Review checks', run: () => openDialog(QuietDialog, {}) };
    case 'no-own-backup':
      return session.can('/system', 'administer') ? going('Set up backups', route.to('backup')) : undefined;
    case 'no-own-copy':
      return going('Open storage', route.panel({ context: '/history/storage' }));
    case 'stopped-route':
    case 'stopped-channel':
      if (session.can(path, 'configure')) return { label: 'Take over', run: () => takeOver(path) };
  }
  return context ? going('Open', route.panel({ context })) : undefined;
}
