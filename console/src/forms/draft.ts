// Conversions between the API's values and what form controls hold.
import { isTable, textColumns, type Input } from '../api/tree';
import type { FieldSpec, Table } from '../api/types';
import { durationOf } from '../format/time';
import { isThreeWay } from './controls';

export type Draft = string | boolean | Table;

const RULES = ['pattern', 'right'];
/** Columns of tables that the API declares without a default. */
const COLUMNS = new Map([
  ['scope', RULES],
  ['rules', RULES],
  ['hints', ['name', 'value']],
]);

export const RULE_COLUMNS: Table['columns'] = [...textColumns(RULES), { name: 'related', type: 'bool' }];

const namesOf = (table: Table) => String(table.columns.map((column) => column.name));

/** A table as it is edited: rules always have the column "related". */
export function edited(table: Table): Table {
  if (namesOf(table) !== 'pattern,right') return table;
  return { ...table, columns: RULE_COLUMNS, rows: table.rows.map((row) => [...row, false]) };
}

/** A table as it is stored: rules have that column only if they use it, as older nodes refuse it. */
export function stored(table: Table): Table {
  if (namesOf(table) !== 'pattern,right,related' || table.rows.some((row) => row[2])) return table;
  return { ...table, columns: table.columns.slice(0, 2), rows: table.rows.map((row) => row.slice(0, 2)) };
}

export function toDraft(spec: FieldSpec, value: unknown): Draft {
  if (spec.type === 'bool') return isThreeWay(spec.name) ? String(value ?? '') : value === true;
  if (isTable(value)) return value;
  const columns = spec.type === 'table' && COLUMNS.get(spec.name);
  if (columns) return { columns: textColumns(columns), rows: [] };
  const text = String(value ?? '');
  return spec.type === 'duration' ? text.replace(/(?<=[hm])0s$/, '').replace(/(?<=h)0m$/, '') : text;
}

export const same = (a: unknown, b: unknown) => JSON.stringify(a) === JSON.stringify(b);

/** The request for some drafts. The node parses typed text, as it does for the command line. */
export function toInput(specs: FieldSpec[], drafts: Record<string, Draft>): Input {
  const input: Input = { values: {}, texts: {} };
  for (const { name, type } of specs) {
    const draft = Object.hasOwn(drafts, name) ? drafts[name] : undefined;
    if (draft === undefined) continue;
    if (typeof draft !== 'string' || type === 'string') input.values[name] = draft;
    else if (draft.trim() === '') input.values[name] = null;
    else input.texts[name] = type === 'duration' ? durationOf(draft) : draft.trim();
  }
  return input;
}

/** The drafts that differ from their defaults: the others are left to the node. */
export function given(specs: FieldSpec[], drafts: Record<string, Draft>): Record<string, Draft> {
  const differs = (s: FieldSpec) => drafts[s.name] !== '' && !same(drafts[s.name], toDraft(s, s.default));
  return Object.fromEntries(
    Object.entries(drafts).filter(([name]) => specs.some((s) => s.name === name && differs(s))),
  );
}
