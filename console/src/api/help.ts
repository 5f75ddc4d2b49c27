// The node's manual. It opens in another tab, so that a form keeps what was typed and alerts keep sounding.
import { send } from './http';

export interface HelpResult {
  /** Relative to the manual's front page. */
  url: string;
  page: string;
  section?: string;
  part: string;
}

/**
 * The URL of the section that explains a topic, such as `kind/snmp`. A topic can come from the address
 * bar, so it ends at the first character that could lead out of the manual.
 */
export const helpOn = (topic: string) => `help/topic/${topic.replace(/[^\w/-].*/s, '')}`;

export const openManual = (url = '') => window.open(`help/${url}`);

export async function searchManual(q: string, signal: AbortSignal): Promise<HelpResult[]> {
  const response = await send('GET', 'help/search.json', { query: { q }, signal });
  const found: { results: HelpResult[] } = await response.json();
  return found.results;
}
