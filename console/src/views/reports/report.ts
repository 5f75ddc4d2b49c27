// Tables and reports, which the node makes with the rights of whoever asks.
import { send, type Query } from '../../api/http';
import { ask, create, find, records, write } from '../../api/tree';
import { download } from '../../format/download';
import type { IconName } from '../../ui/icons';
import { encoded } from '../dashboards/plans';

export interface Report {
  title: string;
  subtitle: string;
  origin: string;
  figures?: { label: string; value: string }[];
  missing?: string[];
  warnings?: string[];
  tables: Section[];
  notes?: string[];
  charts?: Chart[];
  labels?: Record<string, string>;
}

export interface Chart {
  title: string;
  form: 'columns' | 'lines' | 'bars';
  unit?: string;
  categories: string[];
  series: { name: string; points: { value?: number; inexact?: boolean }[] }[];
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
  { id: 'usage', kind: 'usage-report', title: 'Tenant usage', icon: 'tenant' },
  { id: 'table', kind: 'table', title: 'Table', icon: 'table', needs: 'variables' },
];

/** Settings that only a saved report has a use for. */
export const DELIVERY = ['schedule', 'channel', 'to', 'format', 'retention', 'enabled', 'logo', 'author', 'principal'];

export const run = async (query: Query, signal: AbortSignal) =>
  (await (await send('GET', 'v1/report', { query, signal })).json()) as Report;

export async function save(query: Query, fallback = 'report'): Promise<void> {
  const answer = await send('GET', 'v1/report', { query });
  const name = /filename="?([^"]+)/.exec(answer.headers.get('Content-Disposition') ?? '')?.[1];
  download(name ?? fallback, await answer.blob());
}

/** The stored runs of a saved report whose content the user may see, newest first. */
export async function storedRuns(path: string, signal: AbortSignal) {
  const runs: Record<string, string>[] = [];
  let before = '';
  do {
    const page = await ask(`${path}:stored`, { before }, signal);
    const withheld = typeof page.withheld === 'string' ? page.withheld.split(' ') : [];
    runs.push(...records(page.runs).map((run) => ({ ...run, withheld: String(withheld.includes(run.id ?? '')) })));
    before = typeof page.next === 'string' ? page.next : '';
  } while (before);
  return runs;
}

/** Makes a picture the logo of the reports in a folder. */
export async function setLogo(folder: string, file: File): Promise<void> {
  const [path, image] = [`${folder}/logo`, await encoded(file, 256 * 1024, 2048)];
  const known = (await find({ kind: 'logo', limit: 200 })).children.some((c) => c.path === path);
  await (known ? write(`${path}:image`, { value: image }) : create(path, 'logo', '', { values: { image }, texts: {} }));
}
