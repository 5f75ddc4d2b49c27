// Asks a node what answers at an address.
import { asProblem, Problem } from '../../api/http';
import { byName, call, records } from '../../api/tree';
import { join } from '../../format/paths';
import { hintsOf } from '../../forms/trial';

type Column = 'kind' | 'address' | 'profile' | 'checks' | 'name' | 'label' | 'description' | 'problem' | 'device';

/** A device that the node could add. `device` is the path of one that exists already. */
export type Proposal = Record<Column, string> & { settings: Record<string, string> };

export interface Findings {
  found: Proposal[];
  tried: Record<string, string>[];
}

const TITLES = new Map([
  ['node-exporter', 'Linux host with node_exporter'],
  ['windows-exporter', 'Windows host with windows_exporter'],
  ['prometheus', 'Prometheus metrics'],
  ['snmp', 'SNMP device'],
  ['http', 'Website'],
  ['tcp', 'Open TCP port'],
  ['ping', 'Host that answers pings'],
]);

export const titleOf = ({ kind, profile }: Proposal) => TITLES.get(profile) ?? TITLES.get(kind) ?? kind;

export async function propose(site: string, address: string, hints: Record<string, string>): Promise<Findings> {
  const values = { address, hints: hintsOf(hints) };
  const answer = await call(`${join(site, 'devices')}:propose`, { values }).catch((error) => {
    if (asProblem(error).kind !== 'not-found') throw error;
    throw new Problem({
      detail: 'That node cannot try an address for you: it runs an older release, or you may not add devices there.',
      remedy: 'Choose a kind instead.',
    });
  });

  const { found, tried } = byName(answer.results);
  const withHints = (row: Record<string, string>) =>
    ({ ...row, settings: { ...hints, ...JSON.parse(row.settings ?? '{}') } }) as Proposal;
  return { found: records(found).map(withHints), tried: records(tried) };
}
