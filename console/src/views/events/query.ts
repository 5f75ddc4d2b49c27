// The query box's language: words, "phrases", and filters such as source:gate-2. A `where:` takes
// the rest of the line as a CEL condition.

export const FILTERS = {
  severity: 'This severity and above',
  source: 'From this host or address',
  name: 'Of this sort: message, trap, incident (a correlated event)…',
  path: 'Of contexts at and below this path',
  log: 'Which log: event or alert',
  saved: 'A saved search',
  where: 'A condition, such as fields.level < 0.2',
};

export type Filter = Partial<Record<keyof typeof FILTERS | 'text', string>>;

const TOKEN = /(?:(severity|source|name|path|log|saved):)?("(?:[^"\\]|\\.)*"|\S+)/g;
const WHERE = /(?:^|\s)where:(.*)$/s;

export function parse(query: string): Filter {
  const filter: Filter = {};
  const words = [];
  const where = WHERE.exec(query);
  if (where?.[1]?.trim()) filter.where = where[1].trim();
  for (const [, key, value = ''] of query.slice(0, where?.index).matchAll(TOKEN)) {
    if (key) filter[key as keyof Filter] = /^".*"$/.test(value) ? value.slice(1, -1).replace(/\\(.)/g, '$1') : value;
    else if (!Object.keys(FILTERS).some((name) => value === `${name}:`)) words.push(value);
  }
  if (words.length) filter.text = words.join(' ');
  return filter;
}

export const quote = (value: string) => (/[\s"]/.test(value) ? `"${value.replace(/["\\]/g, '\\$&')}"` : value);

export function format({ text, where, ...rest }: Filter): string {
  const filters = Object.entries(rest)
    .filter(([, value]) => value)
    .map(([key, value]) => `${key}:${quote(value)}`);
  return [...filters, text, where && `where:${where}`].filter(Boolean).join(' ');
}

/** The query with one filter set, or removed. */
export const withFilter = (query: string, key: string, value: string | undefined) =>
  format({ ...parse(query), [key]: value });
