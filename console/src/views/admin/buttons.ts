// The buttons beside the heading of each section.
import { describe } from '../../api/tree';
import CallDialog from '../../forms/CallDialog.svelte';
import { openDialog, toastFailure } from '../../state/overlays.svelte';
import { session } from '../../state/session.svelte';
import StandbyDialog from '../fleet/StandbyDialog.svelte';
import InviteMany from '../network/InviteMany.svelte';
import { mayAddProbe, mayInviteAt } from '../network/probes';
import ProbeWizard from '../network/ProbeWizard.svelte';
import { addProvider } from '../signin/providers';
import DisplayDialog from './DisplayDialog.svelte';
import { add, SECTIONS, type SectionId } from './sections';
import TenantDialog from './tenants/TenantDialog.svelte';
import TokenDialog from './TokenDialog.svelte';
import UserDialog from './UserDialog.svelte';

interface Button {
  label: string;
  /** It adds something, and is the section's main button. */
  adds?: boolean;
  run: () => unknown;
}

const adding = (noun: string, run: () => unknown): Button => ({ label: `Add ${noun}`, adds: true, run });

/** Redeems an invitation from a node above. */
async function joinUpwards() {
  const context = await describe('/links');
  const fn = context.functions.find((f) => f.name === 'join');
  if (fn) openDialog(CallDialog, { context, fn });
}

/** `site` is the node that the section shows, and `remote` has the paths of all remote sites. */
export function buttonsOf(id: SectionId, site: string, remote: string[]): Button[] {
  const { collection } = SECTIONS[id];
  const addToFolder = collection ? [adding(collection.noun, () => add(collection, site))] : [];
  const addProbe = mayAddProbe(remote) ? [adding('a probe', () => openDialog(ProbeWizard, {}))] : [];
  const join = mayInviteAt('/') ? [{ label: 'Join a network', run: () => joinUpwards().catch(toastFailure) }] : [];
  switch (id) {
    case 'network':
    case 'links':
      return [...join, ...addProbe];
    case 'exports':
    case 'mounts':
      return site === '/' && mayInviteAt('/') ? addToFolder : [];
    case 'invitations':
    case 'approvals':
      return [{ label: 'Invite many probes', run: () => openDialog(InviteMany, {}) }, ...addProbe];
    case 'assignments':
      return [{ label: 'When a site is cut off…', run: () => openDialog(StandbyDialog, {}) }, ...addToFolder];
    case 'users':
      return [adding('user', () => openDialog(UserDialog, {}))];
    case 'sign-in':
      return [adding('provider', addProvider)];
    case 'tokens':
      return [adding('token', () => openDialog(TokenDialog, {}))];
    case 'displays':
      return [adding('display', () => openDialog(DisplayDialog, {}))];
    case 'tenants':
      return session.tenant ? [] : [adding('tenant', () => openDialog(TenantDialog, {}))];
    default:
      return addToFolder;
  }
}
