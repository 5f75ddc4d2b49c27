// Which dialog calls a function from a dashboard.
import type { Context } from '../../api/types';
import { BACNET_OBJECT } from '../../device/layout';
import CallDialog from '../../forms/CallDialog.svelte';
import type { Board } from './values.svelte';

export async function openCall(board: Board, context: Context, fn: Context['functions'][number]): Promise<void> {
  const hasPriority = context.kind === BACNET_OBJECT && ['write', 'release'].includes(fn.name);
  if (!hasPriority) return board.open(CallDialog, { context, fn });

  const { default: ObjectCommand } = await import('../../device/bacnet/ObjectCommand.svelte');
  board.open(ObjectCommand, { context, name: fn.name });
}
