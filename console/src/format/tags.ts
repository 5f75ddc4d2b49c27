// Tags as users read and write them. A tag without a value is stored with the value "true".

const PLAIN = 'true';

/** A tag, given as KEY=VALUE, as it is shown. */
export const tagText = (tag: string) => tag.replace(/^([^=]*)=true$/, '$1');

/** Reads a line such as "env=prod", "critical" or "critical, outdoor". A value may have commas. */
export function parseTags(line: string): [key: string, value: string][] {
  const [, keys = '', value] = /^([^=]*)(?:=(.*))?$/s.exec(line) ?? [];
  const tags = keys.split(/[,;]/).map((key): [string, string] => [key.trim(), PLAIN]);
  const last = tags.at(-1);
  if (last && value !== undefined) {
    last[1] = value.trim();
    if (!last[0] || !last[1]) throw new Error(`“${line.trim()}” is not a tag like critical or env=prod`);
  }
  return tags.filter(([key]) => key);
}
