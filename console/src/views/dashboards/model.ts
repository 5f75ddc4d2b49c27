// What a dashboard stores. The node validates the same form.
import { change, describe } from '../../api/tree';
import type { Context } from '../../api/types';
import { join, within } from '../../format/paths';
import { HOUR, parseDuration } from '../../format/time';
import type { Tone } from '../../format/tones';
import { isNumeric } from '../../format/values';
import { splitAddress } from '../../history/series';
import type { IconName } from '../../ui/icons';

export const COLUMNS = 12;
export const MAX_HEIGHT = 16;
export const MAX_CHARTED = 12;

interface TypeInfo {
  label: string;
  about: string;
  icon: IconName;
  size: [width: number, height: number];
  /** How many variables it takes in place of a query. */
  variables?: number;
}

const types = {
  value: { label: 'Value', about: 'One number and its trend', icon: 'number', size: [3, 3], variables: 1 },
  gauge: { label: 'Gauge', about: 'A number between limits', icon: 'gauge', size: [3, 3], variables: 1 },
  chart: { label: 'Chart', about: 'Series over time', icon: 'explore', size: [6, 6], variables: MAX_CHARTED },
  table: { label: 'Table', about: 'Many current values', icon: 'rows', size: [4, 6], variables: 200 },
  alerts: { label: 'Alerts', about: 'What is open in an area', icon: 'alerts', size: [6, 6] },
  status: { label: 'Status', about: 'A tile per site or device', icon: 'tiles', size: [6, 4] },
  map: { label: 'Map', about: 'Everything with a position', icon: 'map', size: [6, 6] },
  plan: { label: 'Site plan', about: 'Values, symbols and controls on your own drawing', icon: 'plan', size: [6, 7] },
  text: { label: 'Text', about: 'Notes and instructions', icon: 'text', size: [4, 3] },
  command: { label: 'Command', about: 'A button that acts', icon: 'play', size: [3, 2] },
} satisfies Record<string, TypeInfo>;

export type WidgetType = keyof typeof types;
export const TYPES: Record<WidgetType, TypeInfo> = types;

export interface Control {
  target: string;
  label?: string;
  /** What it writes. Without it the user is asked. */
  value?: string;
}

export type SymbolName = 'pump' | 'valve' | 'breaker' | 'tank' | 'fan' | 'door' | 'lamp';

export interface Pin {
  variable: string;
  x: number;
  y: number;
  label?: string;
  symbol?: SymbolName;
  rotate?: number;
  above?: number;
  on?: string[];
  off?: string[];
  min?: number;
  max?: number;
  controls?: Control[];
}

export interface Widget {
  type: WidgetType;
  title?: string;
  width?: number;
  height?: number;
  variables?: string[];
  query?: string;
  unit?: string;
  warning?: number;
  critical?: number;
  low?: boolean;
  min?: number;
  max?: number;
  /** A duration: a chart also draws its series as they were so much earlier. */
  compare?: string;
  path?: string;
  severity?: string;
  pins?: Pin[];
  text?: string;
  target?: string;
}

/** Lets the viewer choose a context. Pickers are stored in the setting `variables`. */
export interface Picker {
  name: string;
  label?: string;
  pattern: string;
  /** Words that occur in the path or the label. */
  contains?: string;
  tags?: string;
  kind?: string;
  /** The widgets that follow it are shown for each of its choices, until the viewer picks one. */
  repeat?: boolean;
}

export interface Dashboard {
  context: Context;
  /** Where the node that stores it is mounted. Its widgets' paths begin there. */
  root: string;
  description: string;
  range: number;
  pickers: Picker[];
  widgets: Widget[];
}

export const isKnown = (widget: Widget) => Object.hasOwn(TYPES, widget.type);

export function sizeOf(widget: Widget): [width: number, height: number] {
  const [width, height] = isKnown(widget) ? TYPES[widget.type].size : [3, 3];
  return [clamp(widget.width ?? width, 1, COLUMNS), clamp(widget.height ?? height, 1, MAX_HEIGHT)];
}

export const clamp = (n: number, low: number, high: number) => Math.min(Math.max(n, low), high);

/** Where the node that owns a context is mounted. */
export function rootOf(context: Context): string {
  const root = context.via?.length ? context.freshness?.hops.at(-1)?.path : '/';
  if (!root) throw new Error('It is not known where the node of this dashboard is mounted');
  return root;
}

export function dashboardOf(context: Context): Dashboard {
  if (context.kind !== 'dashboard') throw new Error(`${context.path} is not a dashboard`);
  const setting = (name: string) => String(context.settings.find((s) => s.name === name)?.value ?? '');
  const root = rootOf(context);
  const widgets: unknown = JSON.parse(setting('widgets') || '[]');
  if (!Array.isArray(widgets)) throw new Error('The widgets of this dashboard are not a list');
  const range = parseDuration(setting('range')) || 6 * HOUR;
  const pickers: unknown = JSON.parse(setting('variables') || '[]');
  if (!Array.isArray(pickers)) throw new Error('The pickers of this dashboard are not a list');
  return { context, root, description: setting('description'), range, pickers, widgets };
}

/** An object from a form, without the fields that were left empty. */
export const compact = <T extends object>(object: T) =>
  Object.fromEntries(Object.entries(object).filter(([, value]) => String(value ?? '') !== '')) as T;

/** One widget a line, so that exported settings compare well. */
export const widgetText = (widgets: Widget[]) => `[\n${widgets.map((w) => `  ${JSON.stringify(w)}`).join(',\n')}\n]`;

export const saveWidgets = ({ path, revision }: Context, widgets: Widget[]) =>
  change(path, revision, { settings: { widgets: widgetText(widgets) } });

/** A stored path or address as this node knows it. */
export function resolve(root: string, address: string): string {
  const [path, name] = splitAddress(address);
  return join(root, path) + (name ? `:${name}` : '');
}

/** The reverse of resolve. */
export function stored(root: string, address: string): string {
  const [path, name] = splitAddress(address);
  if (!within(path, root)) throw new Error(`${path} is not visible from the node that stores this dashboard`);
  return join(root === '/' ? path : path.slice(root.length)) + (name ? `:${name}` : '');
}

export async function describeVariable(address: string, signal?: AbortSignal) {
  const [path, name] = splitAddress(address);
  return (await describe(path, signal)).variables.find((variable) => variable.name === name);
}

/** The widget that suits a variable: a chart for a number, and otherwise its value. */
export async function widgetFor(root: string, address: string): Promise<Widget> {
  const variable = await describeVariable(address);
  return { type: isNumeric(variable?.type ?? '') ? 'chart' : 'value', variables: [stored(root, address)] };
}

/** The variables whose live values a widget shows, and the targets of its commands. */
export const watchedBy = ({ variables = [], pins = [], target }: Widget): string[] => [
  ...variables,
  ...pins.flatMap((pin) => [pin.variable, ...(pin.controls ?? []).map((control) => control.target)]),
  ...(target ? [target] : []),
];

/** The limit that a number has reached, if any. */
export function limitTone(value: number | undefined, widget: Widget): Tone | undefined {
  return (['critical', 'warning'] as const).find((tone) => {
    const limit = widget[tone];
    return limit !== undefined && value !== undefined && (widget.low ? value <= limit : value >= limit);
  });
}
