// What is said before and after a removal.
import { listChanges } from '../api/changes';
import type { Kind } from '../api/types';
import { loadDialog, toast, type ToastAction } from '../state/overlays.svelte';

export const RESTORABLE = 'An undo can restore the settings for as long as the change is stored.';

/** Promises no undo for a kind that this node does not know. */
export const undoOutlook = (traits: Kind['traits']) =>
  traits && !traits.cannot_undo ? RESTORABLE : 'This cannot be undone.';

async function undoAction(path: string, isSelection: boolean): Promise<ToastAction | undefined> {
  const { changes, gaps } = await listChanges({ path, removed: true, limit: 1 });
  const [change] = changes;
  // While a node's recording is paused, the change that it returns is an earlier removal.
  const isEarlier = gaps?.some((gap) => gap.cause === 'paused');
  if (!change?.id || change.cannot_undo || isEarlier) return undefined;

  const scope = { id: change.batch ?? change.id, path: isSelection ? undefined : path };
  const run = () => loadDialog(import('./UndoDialog.svelte'), { ...scope, verb: 'Restore' });
  return { label: 'Undo', run };
}

/** Confirms that paths were removed in one batch, and offers to undo that once the change is found. */
export function toastRemoved(name: string, [first, ...others]: string[]): void {
  const action = first ? undoAction(first, others.length > 0).catch(() => undefined) : undefined;
  toast(`Removed ${name}`, action);
}
