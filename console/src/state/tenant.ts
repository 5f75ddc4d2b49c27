// Where a tenant's users find what the node's own users find at the root.
import { ask, records } from '../api/tree';
import { session } from './session.svelte';

/** The root of all that the user works with: their tenant's home, or else that of this node. */
export const ownRoot = () => session.tenant?.home ?? '/';

/** The names of the tenant's users. Only its administrators may list them; others type a name. */
export async function tenantUsers(signal?: AbortSignal): Promise<string[]> {
  const users = `${session.tenant?.path}/users`;
  if (!session.tenant || !session.can(users, 'administer')) return [];
  return records((await ask(`${users}:list`, {}, signal)).users).map((row) => row.user ?? '');
}
