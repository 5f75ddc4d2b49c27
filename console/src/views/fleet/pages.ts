import { ask, records } from '../../api/tree';

/** Calls a function that answers a table in pages, and returns all rows. */
export async function allRows(address: string, result: string, signal: AbortSignal) {
  const rows: Record<string, string>[] = [];
  let offset = '0';
  do {
    const page = await ask(address, { offset }, signal);
    rows.push(...records(page[result]));
    offset = String(page.next ?? 0);
  } while (offset !== '0');
  return rows;
}
