export const segments = (path: string) => path.split('/').filter(Boolean);

export const base = (path: string) => segments(path).at(-1) ?? '';

export const parent = (path: string) => `/${segments(path).slice(0, -1).join('/')}`;

export const join = (...parts: string[]) => `/${parts.flatMap(segments).join('/')}`;

/** Whether `path` is `root` or lies below it. */
export const within = (path: string, root: string) => root === '/' || path === root || path.startsWith(`${root}/`);

/** The paths from the first segment down to `path` itself. */
export const lineage = (path: string) => segments(path).map((_, i, all) => `/${all.slice(0, i + 1).join('/')}`);

/** What to call a context: its label, or else its name. */
export const title = (c: { path: string; label?: string }) => c.label || base(c.path) || 'Root';

/** A valid path segment made from free text: "Pump 3 (Süd)" becomes "pump-3-sud". */
export const slug = (text: string) =>
  text
    .normalize('NFKD')
    .replace(/\p{M}/gu, '')
    .toLowerCase()
    .replaceAll('ß', 'ss')
    .replace(/[^a-z0-9_.]+/g, '-')
    .replace(/^[-_.]+|[-.]+$/g, '');
