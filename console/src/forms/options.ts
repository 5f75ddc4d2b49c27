// What a setting can refer to at a node, and how what is missing gets created.
import { ask, find, kinds, ownKinds, records } from '../api/tree';
import type { Control } from '../api/types';
import { fromHome } from '../format/home';
import { base, join, title } from '../format/paths';
import { loadDialog, openDialog } from '../state/overlays.svelte';
import { session } from '../state/session.svelte';
import { tenantUsers } from '../state/tenant';
import CreateDialog from './CreateDialog.svelte';
import { formRoot, placeOf, relativeTo } from './paths';

export interface Option {
  value: string;
  label: string;
}

export interface Creator {
  noun: string;
  /** Opens the form, and reports the value that refers to the new context. */
  open: (done: (value: string) => void) => Promise<void>;
}

export interface Offer {
  options: Option[];
  creators: Creator[];
  /** Whether there are more options than were loaded. */
  cut?: boolean;
}

const plain = (names: string[]): Offer => ({
  options: [...new Set(names)].map((name) => ({ value: name, label: name })),
  creators: [],
});

/** Whether the values come from a list that is short enough to drop down. Devices are searched instead. */
export function hasOptions({ choices, open, kinds, syntax = '' }: Control): boolean {
  if (choices) return !open;
  if (['profile', 'kind', 'check'].includes(syntax)) return true;
  return kinds !== undefined && !kinds.includes('device') && syntax !== 'patterns';
}

export async function offerFor(control: Control, kind: string, site: string, signal: AbortSignal): Promise<Offer> {
  if (control.choices) return plain(control.choices);
  if (control.syntax === 'kind') return plain((await kinds(site, signal)).map((k) => k.name));
  if (control.syntax === 'check') {
    const { checks, next } = await ask(`${join(site, 'checks')}:list`, {}, signal);
    return { ...plain(records(checks).map((row) => row.check ?? '')), cut: String(next) !== '0' };
  }
  if (control.syntax === 'profile') {
    const profiles = records((await ask(`${join(site, 'devices')}:profiles`, {}, signal)).profiles);
    return plain(profiles.filter((p) => p.kind === (control.kinds?.[0] ?? kind)).map((p) => p.name ?? ''));
  }
  return contexts(control, placeOf(site), signal);
}

async function contexts({ kinds: wanted = [], syntax }: Control, site: string, signal: AbortSignal): Promise<Offer> {
  const valueOf = (path: string, kind = '') =>
    syntax === 'name' || (syntax === 'owner' && kind === 'user') ? base(path) : relativeTo(formRoot(site), path);
  const ofTenant = site === session.tenant?.home;
  const all = await ownKinds();
  const byFolder = Map.groupBy(
    wanted.flatMap((name) => all.filter((k) => k.name === name && !(ofTenant && name === 'user'))),
    (k) => fromHome(k.folder ?? '/'),
  );

  const offer: Offer = { options: [], creators: [] };
  for (const [folder, members] of byFolder) {
    const names = members.map((k) => k.name);
    const noun = names.length > 1 || folder === '/channels' ? 'channel' : String(names[0]).replace('-', ' ');
    const page = await find({ path: join(site, folder), kind: names.join(','), limit: 1000 }, signal);
    offer.cut ||= Boolean(page.next);
    for (const c of page.children)
      offer.options.push({ value: valueOf(c.path, c.kind), label: title(c) + (byFolder.size > 1 ? ` (${noun})` : '') });

    const right = ['/channels', '/users', '/roles'].includes(folder) ? 'administer' : 'configure';
    if (members[0]?.creatable && session.can(join(site, folder, 'new'), right))
      offer.creators.push({
        noun,
        open: (done) => create(noun, site, folder, names, (path) => done(valueOf(path, names[0]))),
      });
  }
  if (ofTenant && wanted.includes('user'))
    for (const user of await tenantUsers(signal))
      offer.options.push({ value: valueOf(join(site, 'users', user), 'user'), label: `${user} (user)` });
  return offer;
}

async function create(noun: string, site: string, folder: string, names: string[], done: (path: string) => void) {
  if (folder === '/users' && site === '/') return loadDialog(import('../views/admin/UserDialog.svelte'), { done });
  if (folder === '/rotas') return loadDialog(import('../views/oncall/RotaDialog.svelte'), { at: site, done });
  openDialog(CreateDialog, { noun, site, folder, accepts: ({ name }) => names.includes(name), done });
}
