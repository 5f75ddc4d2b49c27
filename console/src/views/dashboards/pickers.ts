// A dashboard's pickers. Each stands for one context, whose path replaces ${name} in the widgets.
import { base, segments, within } from '../../format/paths';
import { escaped } from '../../history/promql';
import { splitAddress } from '../../history/series';
import type { Widget } from './model';

/** A context, by its path at the node that stores the dashboard. */
export interface Choice {
  path: string;
  label: string;
}

/** What has been picked, by the name of the picker. */
export type Scope = Map<string, Choice>;

const PLACEHOLDER = /\$\{([a-z][a-z0-9_]*)(\.name)?\}/g;
/** Comments and strings, the latter with the operator of their label matcher if they have one. */
const STRINGS = /#.*|(=~|!~|=)?\s*(?:"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|`[^`]*`)/g;

/** Only such a path can be picked. It has no character that could end a string or an address. */
export const isPlainPath = (path: string) => /^(\/[\w.-]+)+$/.test(path);

/** Whether a path matches a pattern, in which * is one segment and ** any number. */
export function matches(pattern: string, path: string): boolean {
  const parts = segments(path);
  let reached = [0];
  for (const want of segments(pattern)) {
    const first = reached[0] ?? Infinity;
    reached =
      want === '**'
        ? [...parts.keys(), parts.length].filter((i) => i >= first)
        : reached.filter((i) => i < parts.length && (want === '*' || want === parts[i])).map((i) => i + 1);
  }
  return reached.includes(parts.length);
}

/** Placeholders that name no picker stay as they are. */
function replace(text: string, scope: Scope, whole: (choice: Choice) => string, escape = (s: string) => s): string {
  return text.replace(PLACEHOLDER, (found, name: string, short?: string) => {
    const choice = scope.get(name);
    return choice ? escape(short ? base(choice.path) : whole(choice)) : found;
  });
}

export const fillPath = (text: string, scope: Scope) => replace(text, scope, (choice) => choice.path);

export const fillText = (text: string, scope: Scope) => replace(text, scope, (choice) => choice.label);

/** Fills the values of label matchers only. In a regular expression, a dot matches only a dot. */
export const fillQuery = (query: string, scope: Scope) =>
  query.replace(STRINGS, (found, operator?: string) => {
    const escape = (text: string) => (operator === '=' ? text : text.replaceAll('.', '[.]'));
    return operator ? replace(found, scope, (choice) => choice.path, escape) : found;
  });

type Change = (text: string) => string;

/** Changes every part of a widget that can name a picker. */
function mapped(widget: Widget, path: Change, label: Change, query: Change): Widget {
  const text = (one?: string) => one && label(one);
  return {
    ...widget,
    title: text(widget.title),
    text: text(widget.text),
    path: widget.path && path(widget.path),
    target: widget.target && path(widget.target),
    query: widget.query && query(widget.query),
    variables: widget.variables?.map(path),
    pins: widget.pins?.map((pin) => ({
      ...pin,
      variable: path(pin.variable),
      label: text(pin.label),
      controls: pin.controls?.map((one) => ({ ...one, target: path(one.target), label: text(one.label) })),
    })),
  };
}

/** A widget as it is shown for what has been picked. */
export function filled(widget: Widget, scope: Scope): Widget {
  if (!scope.size) return widget;
  return mapped(
    widget,
    (path) => fillPath(path, scope),
    (text) => fillText(text, scope),
    (query) => fillQuery(query, scope),
  );
}

/** Whether a widget shows something else when a picker changes. */
export const follows = (widget: Widget, name: string) =>
  [...JSON.stringify(widget).matchAll(PLACEHOLDER)].some((found) => found[1] === name);

/** The paths that a query's label matchers spell out. */
export const pathsIn = (query = '') =>
  [...query.matchAll(STRINGS)].flatMap(([found, operator]) =>
    operator ? (/(?<=["'`])(\/[\w-][\w.-]*)+/.exec(found.replaceAll('[.]', '.'))?.[0] ?? []) : [],
  );

/** The reverse of filled: what a widget shows of one device follows a picker, and so does its name in texts. */
export function rebound(widget: Widget, name: string, device: Choice): Widget {
  const placeholder = () => `\${${name}}`;
  const path: Change = (one) => following(one, new Map([[name, device]]));
  const spelled = new RegExp(`(?<=^[=~!\\s]+["'\`])${device.path.replaceAll('.', '(?:[.]|\\[[.]\\])')}(?=/|.$)`);
  const query: Change = (one) => one.replace(STRINGS, (found) => found.replace(spelled, placeholder));
  const moved = mapped(widget, path, (text) => text, query);
  if (JSON.stringify(moved) === JSON.stringify(widget)) return widget;

  const word = new RegExp(`(?<![\\p{L}\\d_{-])${escaped(device.label)}(?![\\p{L}\\d_-])`, 'gu');
  return mapped(widget, path, (text) => text.replace(word, placeholder), query);
}

export interface Row {
  /** What a repeated row is about. */
  choice?: Choice;
  /** Indexes of widgets. */
  widgets: number[];
}

/** Cuts the widgets into rows. Neighbours that follow the picker `name` are repeated together for each choice. */
export function rowsOf(widgets: Widget[], name: string, choices: Choice[]): Row[] {
  const runs: { repeated: boolean; widgets: number[] }[] = [];
  widgets.forEach((widget, i) => {
    const repeated = follows(widget, name);
    if (runs.at(-1)?.repeated !== repeated) runs.push({ repeated, widgets: [] });
    runs.at(-1)?.widgets.push(i);
  });
  return runs.flatMap(({ repeated, widgets }) =>
    repeated ? choices.map((choice): Row => ({ choice, widgets })) : [{ widgets }],
  );
}

/** The reverse of fillPath: an address in a picked context follows that picker. */
export function following(address: string, scope: Scope): string {
  const around = [...scope].filter(([, choice]) => within(splitAddress(address)[0], choice.path));
  const [nearest] = around.sort(([, a], [, b]) => b.path.length - a.path.length);
  return nearest ? `\${${nearest[0]}}${address.slice(nearest[1].path.length)}` : address;
}
