// Status pages and their notices, as the view loads them.
import { children, describe, find, records, textColumns } from '../../api/tree';
import { readStored } from '../../forms/changes';
import { session } from '../../state/session.svelte';

/** One device of a service. Rows with the same name are one service. */
export interface Row {
  name: string;
  device: string;
}

export const NOTICE_TYPES = { notice: 'Notice', incident: 'Incident', maintenance: 'Maintenance' };
export type NoticeType = keyof typeof NOTICE_TYPES;

export interface Notice {
  path: string;
  type: NoticeType;
  title: string;
  text: string;
  from: number;
  /** Infinity while it has no end. */
  until: number;
  services: string[];
}

export interface StatusPage {
  path: string;
  revision: string;
  title: string;
  timezone: string;
  hasLogo: boolean;
  rows: Row[];
  /** The newest first. */
  notices: Notice[];
}

/** Pages of other nodes cannot be changed from here, so they are left out. */
const OWN = /^\/status-pages\/[^/]+$|^\/tenants\/[^/]+\/status-page$/;

export const tenantOfPage = (path: string) => /^\/tenants\/[^/]+/.exec(path)?.[0];

/** Where a new page goes. A tenant has only one. */
export const newPath = (name: string) =>
  session.tenant ? `${session.tenant.path}/status-page` : `/status-pages/${name}`;

export function publicUrl(path: string): string {
  const name = tenantOfPage(path) ?? path.slice('/status-pages'.length);
  return `${location.origin}/status${name}`;
}

export const serviceNames = (rows: Row[]) => [...new Set(rows.map((row) => row.name))];

export const asTable = (rows: Row[]) => ({
  columns: textColumns(['name', 'device']),
  rows: rows.map(({ name, device }) => [name, device]),
});

async function loadNotices(page: string, signal: AbortSignal): Promise<Notice[]> {
  const below = (await children(page, {}, signal)).children.filter((c) => c.kind === 'status-notice');
  const stored = await readStored(
    below.map((c) => c.path),
    signal,
  );
  const notices = [...stored].map(([path, { settings }]) => ({
    path,
    type: (settings.type ?? 'notice') as NoticeType,
    title: String(settings.title ?? ''),
    text: String(settings.text ?? ''),
    from: Date.parse(String(settings.from)),
    until: settings.until ? Date.parse(String(settings.until)) : Infinity,
    services: String(settings.services ?? '')
      .split('\n')
      .filter(Boolean),
  }));
  return notices.sort((a, b) => b.from - a.from);
}

async function loadPage(path: string, signal: AbortSignal): Promise<StatusPage> {
  const [context, notices] = await Promise.all([describe(path, signal), loadNotices(path, signal)]);
  const settings = Object.fromEntries(context.settings.map((s) => [s.name, s.value]));
  return {
    path,
    revision: context.revision,
    title: String(settings.title),
    timezone: String(settings.timezone),
    hasLogo: Boolean(settings.logo),
    rows: records(settings.services).map(({ name = '', device = '' }) => ({ name, device })),
    notices,
  };
}

export async function loadPages(signal: AbortSignal): Promise<StatusPage[]> {
  const pages: StatusPage[] = [];
  let after: string | undefined;
  do {
    const found = await find({ kind: 'status-page', after, limit: 1000 }, signal);
    for (const { path } of found.children) if (OWN.test(path)) pages.push(await loadPage(path, signal));
    after = found.next;
  } while (after);
  return pages;
}
