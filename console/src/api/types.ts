// The API's types come from its OpenAPI document, so svelte-check fails when the two drift apart.
import type { components } from '../../../clients/typescript/schema';

type Schemas = components['schemas'];

export type Child = Schemas['Child'] & {
  status?: string;
  status_cause?: string;
  down?: number;
  unknown?: number;
  alerts?: number;
  position?: Position;
};
export type Context = Schemas['Context'] & { position?: Position & { from?: string } };
export type Done = Schemas['Done'];
export type Edit = Schemas['Edit'];
export type EventCounts = Schemas['EventCounts'];
export type Fn = Schemas['Function'];
export type KeptRequest = Schemas['KeptRequest'];
export type LogEvent = Schemas['Event'];
export type MissingNode = Schemas['MissingNode'];
export type NodeInfo = Schemas['Node'];
export type ProblemBody = Schemas['Problem'];
export type Reading = Schemas['Reading'];
export type Result = Schemas['Result'];
export type SearchPage = Schemas['SearchPage'];
export type Who = Schemas['Who'];

export interface Table {
  columns: { name: string; type: string }[];
  rows: unknown[][];
}

export type Value = boolean | number | string | Table | null;

export interface Position {
  latitude: number;
  longitude: number;
}

/** What a form needs to know of a setting, a writable variable or a function's parameter. */
export interface FieldSpec {
  name: string;
  type: string;
  unit?: string;
  description?: string;
  default?: unknown;
  optional?: boolean;
  secret?: boolean;
  choices?: string[];
}

/** A kind of context, with the settings that its "Add" form is generated from. */
export interface Kind {
  name: string;
  description?: string;
  creatable?: boolean;
  device?: boolean;
  folder?: string;
  settings: FieldSpec[];
}

export interface Page {
  children: Child[];
  next?: string;
  total?: number;
}

// TEMP until the schema has them
export interface Alert {
  id: string;
  path: string;
  node: string;
  severity: string;
  message: string;
  since: string;
  active: boolean;
  acknowledged: boolean;
  acknowledged_by: string;
  unknown: boolean;
  definition: string;
  context: string;
  updated: string;
  count: number;
  variable?: string;
  value?: string;
  via?: string[];
  labels?: Record<string, string>;
  affected?: number;
  cleared_at?: string;
  acknowledged_at?: string;
  assigned_to?: string;
  shelved_until?: string;
  flapping?: boolean;
  escalated?: boolean;
  unknown_reason?: string;
  suppressed?: string;
  cause?: string;
  pending?: { action: string; by: string; time: string; request: string }[];
}
export interface AlertDetail {
  alert: Alert;
  closed?: boolean;
  timeline: { time: string; kind: string; by?: string; via?: string[]; text?: string }[];
}
export interface Site {
  name: string;
  path: string;
  via?: string[];
  status: string;
  stale?: string;
  devices?: number;
  down?: number;
  unknown?: number;
  alerts?: number;
}
export interface Overview {
  node: string;
  status: string;
  sites: Site[];
  problems: {
    path: string;
    kind: string;
    label?: string;
    node: string;
    status: string;
    state?: string;
    since?: string;
    detail?: string;
  }[];
}
