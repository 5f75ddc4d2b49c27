// Just enough of PromQL's syntax to complete a query and to confine it to a subtree.

const STRING = /"(?:[^"\\]|\\.)*"?|'(?:[^'\\]|\\.)*'?|`[^`]*`?/.source;
/** Also a duration. */
const NUMBER = /\.?\d(?:[eE][+-]\d|[\w.])*/.source;
const TOKEN = new RegExp(`${STRING}|#.*|\\[[^\\]]*\\]?|${NUMBER}|[a-zA-Z_:][\\w:]*|=~|!~|!=|\\s+|[^]`, 'g');

const words = (text: string) => text.split(' ');
const GROUPING = words('by without on ignoring group_left group_right');
const KEYWORDS = [...GROUPING, ...words('and or unless bool offset atan2 inf nan')];
const AGGREGATIONS = words('sum avg min max count group stddev stdvar topk bottomk quantile count_values');

export const FUNCTIONS: Record<string, string> = {
  sum: 'Total of the series',
  avg: 'Average of the series',
  min: 'Lowest of the series',
  max: 'Highest of the series',
  count: 'Number of series',
  topk: 'The highest few: topk(5, power)',
  bottomk: 'The lowest few: bottomk(5, power)',
  quantile: 'Across series: quantile(0.9, power)',
  stddev: 'Standard deviation across series',
  rate: 'Increase of a counter per second: rate(x[5m])',
  increase: 'Increase of a counter: increase(energy[1h])',
  delta: 'Change over a range: delta(level[1h])',
  deriv: 'Slope per second: deriv(level[10m])',
  predict_linear: 'Forecast: predict_linear(x[6h], 3600)',
  changes: 'How often it changed: changes(open[1h])',
  avg_over_time: 'Moving average: avg_over_time(x[15m])',
  min_over_time: 'Lowest in a range',
  max_over_time: 'Highest in a range',
  sum_over_time: 'Total of the samples in a range',
  count_over_time: 'Number of samples in a range',
  quantile_over_time: 'quantile_over_time(0.95, x[1h])',
  absent: '1 if there is no such series',
  abs: 'Absolute value',
  round: 'Nearest whole number',
  clamp: 'clamp(x, 0, 100)',
  label_replace: 'Derives a label with a regular expression',
};

const tokens = (text: string): string[] => text.match(TOKEN) ?? [];
const isName = (token: string) => /^[a-zA-Z_:]/.test(token);
const isString = (token: string) => /^["'`]/.test(token);
const isBlank = (token: string) => /^[\s#]/.test(token);
export const escaped = (text: string) => text.replace(/[\\.+*?()|[\]{}^$]/g, '\\$&');

/** A selector for a variable. Names with dots or dashes, and keywords, have to be quoted. */
export function selector(name: string, matchers: string[] = []): string {
  const plain = /^[a-zA-Z_]\w*$/.test(name) && ![...KEYWORDS, ...AGGREGATIONS].includes(name.toLowerCase());
  const inside = plain ? matchers : [JSON.stringify(name), ...matchers];
  return (plain ? name : '') + (inside.length ? `{${inside.join(', ')}}` : '');
}

export const below = (root: string) => `path=~${JSON.stringify(`${escaped(root)}/.*`)}`;

/** Whether a token outside braces names a series, and not a function, a keyword or a label. */
function isMetric(all: string[], i: number): boolean {
  const [word, next] = [all[i]?.toLowerCase() ?? '', all[i + 1] ?? ''];
  const open = all.slice(0, i).findLastIndex((token) => token === '(' || token === ')');
  const grouping = all[open] === '(' && GROUPING.includes(all[open - 1]?.toLowerCase() ?? '');
  const aggregates = AGGREGATIONS.includes(word) && /^(by|without)$/i.test(next);
  return isName(word) && !grouping && !aggregates && !KEYWORDS.includes(word) && next !== '(';
}

/** The series selectors of a query, without their ranges and offsets. */
export function selectorsOf(query: string): string[] {
  const all = tokens(query).filter((token) => !isBlank(token));
  const found = new Set<string>();
  for (let i = 0; i < all.length; i++) {
    if (all[i] !== '{' && !isMetric(all, i)) continue;
    const end = all[i] === '{' || all[i + 1] === '{' ? Math.max(i, all.indexOf('}', i)) : i;
    found.add(all.slice(i, end + 1).join(''));
    i = end;
  }
  return [...found];
}

/** Rewrites a mounted node's query so that it selects here what it selects there. */
export function confined(query: string, root: string): string {
  if (root === '/') return query;
  const all = tokens(query).filter((token) => !isBlank(token));
  let braces = false;
  const out = all.map((token, i) => {
    const [before, next] = [all[i - 1] ?? '', all[i + 1] ?? ''];
    if (token === '{' || token === '}') braces = token === '{';
    if (token === '{') return `{${below(root)},`;
    if (braces) {
      if (!isString(token) || !/^["'`]?path["'`]?$/.test(all[i - 2] ?? '') || !/^[=!]/.test(before)) return token;
      const [quote, value] = [token[0], token.slice(1, -1)];
      // A character class needs no backslash, whose meaning depends on the quotes.
      const prefix = root.replace(/[.+*?()|{}$]/g, '[$&]');
      return before.endsWith('~')
        ? `${quote}${prefix}(?:${value.replace(/^\^/, '')})${quote}`
        : `${quote}${root}${value}${quote}`;
    }
    return isMetric(all, i) && next !== '{' ? `${token}{${below(root)}}` : token;
  });
  return out.map((token, i) => (/[=<>]/.test(all[i] ?? '') && all[i + 1] === '=' ? token : `${token} `)).join('');
}

/** What may be typed at the end of a text, and how much of it is there already. */
export type Expected =
  | { what: 'name' | 'nothing'; typed: string }
  | { what: 'label'; typed: string; matcher: boolean }
  | { what: 'value'; typed: string; label: string; metric?: string };

export function expected(text: string): Expected {
  const all = tokens(text);
  const last = all.at(-1) ?? '';
  const unclosed = isString(last) && (last.length < 2 || last.at(-1) !== last[0]);
  const typed = isName(last) || unclosed ? last : '';
  const before = (typed ? all.slice(0, -1) : all).filter((token) => !isBlank(token));
  const open = before.findLastIndex((token) => /^[(){}]$/.test(token));
  const [previous, owner] = [before.at(-1) ?? '', before[open - 1] ?? ''];
  const listing = /^[{(,]$/.test(previous) && !unclosed;
  if (before[open] === '{') {
    const metric = isName(owner) && !KEYWORDS.includes(owner) ? owner : undefined;
    if (/^(=|!=|=~|!~)$/.test(previous)) return { what: 'value', typed, label: before.at(-2) ?? '', metric };
    return listing ? { what: 'label', typed, matcher: true } : { what: 'nothing', typed };
  }
  if (before[open] === '(' && GROUPING.includes(owner))
    return listing ? { what: 'label', typed, matcher: false } : { what: 'nothing', typed };
  const operand = !previous || /^[-+*/%^<>=(,]$|^(!=|and|or|unless)$/.test(previous);
  return { what: operand && !unclosed ? 'name' : 'nothing', typed };
}
