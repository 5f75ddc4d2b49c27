// How the settings of a kind are entered. The node declares that, so a new kind needs no code here.
import { SvelteMap } from 'svelte/reactivity';
import type { Control, FieldSpec, Kind } from '../api/types';
import { SEVERITIES } from '../format/tones';
import { RIGHTS } from '../state/rights';

const forms = new SvelteMap<string, Control[]>();

export function rememberForms(kinds: Kind[]): Kind[] {
  for (const { name, form } of kinds) if (!forms.has(name)) forms.set(name, form ?? []);
  return kinds;
}

/** Parameters of functions and columns of tables belong to no form, and go by their names. */
const CONVENTIONS: Control[] = [
  { setting: 'right', choices: RIGHTS },
  { setting: 'severity', choices: SEVERITIES },
  { setting: 'related', choices: ['true', 'false'] },
  { setting: 'subnet', example: '10.0.4.0/24' },
  ...['body', 'text', 'script', 'file', 'ca'].map((setting) => ({ setting, syntax: 'lines' })),
];

export function controlOf(kind: string, setting: string): Control {
  return (forms.get(kind) ?? CONVENTIONS).find((control) => control.setting === setting) ?? { setting };
}

/** Whether a bool is chosen from a list, because its form says that having no value is a third state. */
export const isThreeWay = (setting: string) =>
  [...forms.values()].some((form) => form.some((c) => c.setting === setting && c.choices?.includes('true')));

/** Up to so many advanced settings are not worth folding away. */
const FEW = 1;

/** Splits settings into those that are shown at once and the rest. `valueOf` gives a setting's present value. */
export function arrange<T extends FieldSpec>(specs: T[], kind: string, valueOf: (name: string) => unknown) {
  const applies = ({ basic, when }: Control) => {
    const [other = '', values = ''] = when?.split('=') ?? [];
    return basic && (!when || values.split(',').includes(String(valueOf(other))));
  };
  const shown = specs.filter((s) => !controlOf(kind, s.name).internal);
  const first = (forms.get(kind) ?? []).filter(applies).flatMap((c) => shown.filter((s) => s.name === c.setting));
  const rest = shown.filter((s) => !first.includes(s));
  return rest.length <= FEW || first.length === 0 ? { first: [...first, ...rest], rest: [] } : { first, rest };
}

export function placeholder({ type, secret }: FieldSpec, { example, min, max }: Control): string {
  if (secret) return 'Secret: never shown again';
  if (max && !example) return `${min} to ${max}`;
  example ??= type === 'duration' ? '30s, 5m, 2h' : undefined;
  return example ? `e.g. ${example}` : '';
}
