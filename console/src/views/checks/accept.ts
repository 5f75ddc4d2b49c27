import { byName, call } from '../../api/tree';
import { plural } from '../../format/words';
import type { CheckNode } from '../../state/checks.svelte';
import { labelOf } from '../../state/labels.svelte';
import { openDialog, toast } from '../../state/overlays.svelte';
import { session } from '../../state/session.svelte';
import Confirm from '../../ui/Confirm.svelte';

export const mayAccept = (node: CheckNode, path: string) =>
  (session.can(node.path, 'operate') || session.canRelated(path, 'operate')) && session.can(path, 'operate');

export const mayOverride = (node: CheckNode, path: string) =>
  (session.can(node.path, 'configure') || session.canRelated(path, 'configure')) && session.can(path, 'configure');

/** Asks whether the present state is the expected one: of the part with a label, or of all below a path. */
export function accept(node: CheckNode, path: string, part?: string): void {
  openDialog(Confirm, {
    title: `Accept the state of ${part ?? labelOf(path)}?`,
    text: part
      ? 'Its present state becomes the expected one, and its alert ends. It is watched again once it is back.'
      : `This covers every part in ${path} that is down, slower or lost now, whatever the filter shows. Their alerts end. Each is watched again once it is back.`,
    submit: 'Accept',
    run: async () => {
      const { accepted, unknown } = byName((await call(`${node.path}:accept`, { texts: { path } })).results);
      const left = Number(unknown) ? `; ${plural(Number(unknown), 'part')} without a good value left unchanged` : '';
      toast(`Accepted ${plural(Number(accepted), 'part')}${left}`);
    },
  });
}
