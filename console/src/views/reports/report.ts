// Tables and reports, which the node makes with the rights of whoever asks.
import { send, type Query } from '../../api/http';
import { download } from '../../format/download';
import type { IconName } from '../../ui/icons';

export interface Report {
  title: string;
  subtitle: string;
  origin: string;
  figures?: { label: string; value: string }[];
  missing?: string[];
  warnings?: string[];
  tables: Section[];
  notes?: string[];
}

export interface Section {
  title: string;
  columns: { name: string; unit?: string; numeric?: boolean; bar?: boolean }[];
  rows: { values: unknown[]; texts: string[]; flagged?: boolean }[];
}

export interface ReportType {
  id: string;
  kind: string;
  title: string;
  icon: IconName;
  /** The setting without which it cannot run. */
  needs?: string;
}

export const TYPES: ReportType[] = [
  { id: 'availability', kind: 'availability-report', title: 'Availability', icon: 'health' },
  { id: 'alerts', kind: 'alert-report', title: 'Alert statistics', icon: 'alerts' },
  { id: 'consumption', kind: 'consumption-report', title: 'Consumption', icon: 'statistics', needs: 'variables' },
  { id: 'query', kind: 'query-report', title: 'Query', icon: 'explore', needs: 'query' },
  { id: 'table', kind: 'table', title: 'Table', icon: 'table', needs: 'variables' },
];

/** Settings that only a saved report has a use for. */
export const DELIVERY = ['schedule', 'channel', 'format', 'enabled', 'author', 'principal'];

export const run = async (query: Query, signal: AbortSignal) =>
  (await (await send('GET', 'v1/report', { query, signal })).json()) as Report;

export async function save(query: Query, format: string): Promise<void> {
  const answer = await send('GET', 'v1/report', { query: { ...query, format } });
  const name = /filename="?([^"]+)/.exec(answer.headers.get('Content-Disposition') ?? '')?.[1];
  download(name ?? `report.${format}`, await answer.blob());
}
