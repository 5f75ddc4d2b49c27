// What a command to a BACnet object would do, as the device's node reads it from the device.
import { ask } from '../../api/tree';
import type { Context } from '../../api/types';

/** How many milliseconds a form must stay unchanged before the device is read. */
const PAUSE = 400;

export interface Preview {
  replaces: string;
  foreign: boolean;
  restores: string;
  warnings: string[];
}

/** An unreachable site cannot answer, and an export may hide the function. */
export const canPreview = (context: Context) => !context.stale && context.functions.some((f) => f.name === 'preview');

export async function preview(path: string, texts: Record<string, string>, signal?: AbortSignal): Promise<Preview> {
  const { replaces, foreign, restores, warnings } = await ask(`${path}:preview`, texts, signal);
  return {
    replaces: String(replaces),
    foreign: foreign === true,
    restores: String(restores),
    warnings: String(warnings).split('\n').filter(Boolean),
  };
}

/** A preview for a form that the operator may still be typing in. */
export async function previewSoon(path: string, texts: Record<string, string>, signal: AbortSignal): Promise<Preview> {
  await new Promise((resolve) => setTimeout(resolve, PAUSE));
  signal.throwIfAborted();
  return preview(path, texts, signal);
}
