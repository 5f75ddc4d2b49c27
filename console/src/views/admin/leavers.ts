import { ask, isTable } from '../../api/tree';
import type { Table } from '../../api/types';

/** All pages of the definitions of users who have left, or of all that one user has saved. */
export async function authored(user: string, signal: AbortSignal): Promise<Table> {
  const all: Table = { columns: [], rows: [] };
  let offset = 0;
  do {
    const page = await ask('/system:list_authored', { offset: String(offset), ...(user && { user }) }, signal);
    if (!isTable(page.definitions)) break;
    all.columns = page.definitions.columns;
    all.rows.push(...page.definitions.rows);
    offset = Number(page.next);
  } while (offset > 0);
  return all;
}
