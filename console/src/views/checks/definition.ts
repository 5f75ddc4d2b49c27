// The definition behind an alert on a variable, as far as adjusting it needs.
import { change, describe } from '../../api/tree';
import type { Alert, Context } from '../../api/types';
import { items, relativeTo, treeOf } from '../../forms/paths';

export interface Definition {
  context: Context;
  text: (setting: string) => string;
  /** The alert's subject in the tree of the definition's node. */
  subject: string;
  /** It watches other variables too. */
  shared: boolean;
}

/** `root` is that of the definition's site. */
export async function definitionOf(alert: Alert, root: string): Promise<Definition> {
  const context = await describe(alert.definition);
  const text = (name: string) => String(context.settings.find((s) => s.name === name)?.value ?? '');
  const subject = relativeTo(treeOf(root), alert.path);
  return { context, text, subject, shared: text('watch').trim() !== `${subject}:${alert.variable}` };
}

/** Makes a definition stop watching the subject's variable. */
export function leaveOut(definition: Definition, variable = '') {
  const { context, text, subject, shared } = definition;
  const except = [...items(text('except')), `${subject}:${variable}`].join(', ');
  return change(context.path, context.revision, { settings: shared ? { except } : { enabled: false } });
}
