// Makes the users of a rota reachable before it is saved, so that it does not start with nobody on call.
import { asProblem, Problem, send } from '../../api/http';
import { write } from '../../api/tree';
import { existing } from '../../forms/routing';
import { ownRoot } from '../../state/tenant';

export interface Contact {
  settings: Record<string, string>;
  /** The addresses for which the node has a personal channel. */
  served: string[];
}

export interface Reach {
  /** The users whom no channel reaches, among those whom the caller administers. */
  unreachable: (Contact & { user: string })[];
  /** A mail channel of this node, or of the user's tenant. */
  channel?: string;
}

export async function loadReach(users: string[], signal?: AbortSignal): Promise<Reach> {
  const reach: Reach = { unreachable: [] };
  for (const user of users) {
    try {
      const contact: Contact = await (await send('GET', 'v1/contact', { query: { user }, signal })).json();
      if (!contact.served.some((medium) => contact.settings[medium])) reach.unreachable.push({ ...contact, user });
    } catch (error) {
      if (asProblem(error).kind !== 'denied') throw error;
    }
  }
  if (reach.unreachable.length) [reach.channel] = await existing(ownRoot(), 'channels', 'email', signal);
  return reach;
}

export const needsPersonalChannel = ({ unreachable }: Reach) => unreachable.some((c) => !c.served.includes('email'));

/** A team that is paged without mail enters its addresses afterwards. */
export const pagesWithoutMail = ({ channel, unreachable }: Reach) =>
  !channel && unreachable.some((c) => c.served.length);

export async function makeReachable(users: string[], addresses: Record<string, string>) {
  const reach = await loadReach(users);
  if (pagesWithoutMail(reach)) return;

  for (const { user, settings } of reach.unreachable) {
    if (!reach.channel) throw new Problem({ kind: 'invalid', detail: `Nothing can reach ${user}. Set up mail first` });
    if (settings.email) continue;
    if (!addresses[user]) throw new Problem({ kind: 'invalid', detail: `Enter the mail address of ${user}` });
    await send('POST', 'v1/contact', { query: { user }, body: { email: addresses[user] } });
  }
  if (needsPersonalChannel(reach)) await write(`${reach.channel}:personal`, { value: true });
}
