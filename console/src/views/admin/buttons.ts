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
import LeaverDialog from './LeaverDialog.svelte';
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

/** A button that asks for the arguments of a function, and calls it. */
function calling(label: string, path: string, name: string): Button {
  const open = async () => {
    const context = await describe(path);
    const fn = context.functions.find((f) => f.name === name);
    if (fn) openDialog(CallDialog, { context, fn });
  };
  return { label, run: () => open().catch(toastFailure) };
}

/** `site` is the node that the section shows, and `remote` has the paths of all remote sites. */
export function buttonsOf(id: SectionId, site: string, remote: string[]): Button[] {
  const { collection } = SECTIONS[id];
  const addToFolder = collection ? [adding(collection.noun, () => add(collection, site))] : [];
  const addProbe = mayAddProbe(remote) ? [adding('a probe', () => openDialog(ProbeWizard, {}))] : [];
  const join = mayInviteAt('/') ? [calling('Join a network', '/links', 'join')] : [];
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
    case 'leavers':
      return [
        { label: 'Hand over…', run: () => openDialog(LeaverDialog, { step: 'hand_over_authored' }) },
        { label: 'Mark as reviewed…', run: () => openDialog(LeaverDialog, { step: 'review_authored' }) },
        { label: 'Stop everything…', run: () => openDialog(LeaverDialog, { step: 'stop_authored' }) },
      ];
    case 'displays':
      return [adding('display', () => openDialog(DisplayDialog, {}))];
    case 'tenants':
      return session.tenant ? [] : [adding('tenant', () => openDialog(TenantDialog, {}))];
    default:
      return addToFolder;
  }
}
