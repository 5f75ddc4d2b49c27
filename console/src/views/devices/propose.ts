// Asks a node what answers at an address, or at many.
import { asProblem, Problem } from '../../api/http';
import { byName, call, records } from '../../api/tree';
import { join } from '../../format/paths';
import { TITLES } from '../../forms/knownKinds';
import { hintsOf } from '../../forms/trial';

type Column = 'kind' | 'address' | 'profile' | 'checks' | 'name' | 'label' | 'description' | 'problem' | 'device';

/** A device that the node could add. `device` is the path of one that exists already. */
export type Proposal = Record<Column, string> & { settings: Record<string, string> };

export interface Findings {
  found: Proposal[];
  tried: Record<string, string>[];
}

export const titleOf = ({ kind, profile }: Proposal) => TITLES.get(profile) ?? TITLES.get(kind) ?? kind;

export async function propose(site: string, address: string, hints: Record<string, string>): Promise<Findings> {
  const values = { address, hints: hintsOf(hints) };
  const answer = await call(`${join(site, 'devices')}:propose`, { values }).catch((error) => {
    if (asProblem(error).kind !== 'not-found') throw error;
    throw new Problem({
      detail: 'That node cannot try an address for you: you may not add devices there.',
      remedy: 'Choose a kind instead.',
    });
  });

  const { found, tried } = byName(answer.results);
  return { found: proposalsOf(found, () => hints), tried: records(tried) };
}

/** Completes the settings of each row with its hints. */
function proposalsOf<T extends Proposal>(found: unknown, hintsFor: (kind?: string) => object) {
  return records(found).map(
    (row) => ({ ...row, settings: { ...hintsFor(row.kind), ...JSON.parse(row.settings ?? '{}') } }) as T,
  );
}

export type Machine = Proposal & Record<'target' | 'outcome' | 'note', string>;

export interface Scan {
  ended: string;
  done: number;
  total: number;
  machines: Machine[];
}

/** The hints are settings of SNMP. */
export async function scan(site: string, addresses: string, hints: Record<string, string>): Promise<Scan> {
  const values = { addresses, hints: hintsOf(hints) };
  const answer = await call(`${join(site, 'devices')}:scan`, { values }).catch((error) => {
    if (asProblem(error).kind !== 'not-found') throw error;
    throw new Problem({
      detail: 'Nothing was scanned: you may not add devices there.',
    });
  });

  const { ended, done, total, found } = byName(answer.results);
  const machines = proposalsOf<Machine>(found, (kind) => (kind === 'snmp' ? hints : {}));
  return { ended: String(ended), done: Number(done), total: Number(total), machines };
}
