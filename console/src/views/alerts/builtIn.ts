// Tells built-in alert definitions from a user's own, and puts them into words.
import type { Child } from '../../api/types';
import { base } from '../../format/paths';
import { duration, parseDuration } from '../../format/time';
import { capital } from '../../format/words';
import { WORDS } from './builtInWords';

const wordsFor = (name: string) => (Object.hasOwn(WORDS, name) ? WORDS[name] : undefined);

/** `builtin` is the definition's setting of that name. Until it has arrived, the name decides. */
export function isBuiltIn({ kind, path }: Pick<Child, 'kind' | 'path'>, builtin: unknown): boolean {
  return kind === 'alert' && Boolean(builtin === undefined ? wordsFor(base(path)) : builtin);
}

/** The usual sentence would be wrong for a condition that someone has changed, so that is quoted instead. */
export function describedAs(name: string, setting: (name: string) => unknown) {
  const text = (name: string) => String(setting(name) ?? '');
  const usual = wordsFor(name);
  const changed = setting('when') !== undefined && text('when') !== usual?.when;
  const delay = parseDuration(text('delay'));
  return {
    when: usual && !changed ? usual.sentence : `This condition holds: ${text('when')}`,
    severity: usual?.severity || capital(text('severity')),
    delay: usual?.delay || (delay ? duration(delay) : ''),
  };
}
