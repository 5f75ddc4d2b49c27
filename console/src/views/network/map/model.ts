// The network of a site as levels: the devices at its centre, those cabled to them, and so on.

/** As in format/order.ts, which needs a browser. This file is also tested without one. */
const natural = new Intl.Collator('en', { numeric: true }).compare;

export interface Traffic {
  traffic: 'good' | 'stale' | 'unknown';
  /** The operational status; empty unless it is current. */
  link: string;
  speed: number | null;
  sampled: string | null;
}

export interface Cable
  extends Traffic, Record<'a' | 'a_port' | 'a_interface' | 'b' | 'b_id' | 'b_port' | 'b_interface' | 'state', string> {
  b_monitored: boolean;
  a_to_b_bps: number | null;
  b_to_a_bps: number | null;
  a_to_b_percent: number | null;
  b_to_a_percent: number | null;
}

export interface Station {
  /** The path of a monitored device. */
  id: string;
  name: string;
  monitored: boolean;
  level: number;
  /** Its cables to the previous level, and to earlier stations of its own. Each cable is in one such list. */
  uplinks: { cable: Cable; to: Station }[];
  /** Its neighbours in the next level. */
  below: Station[];
}

export const isDown = ({ link }: Traffic) => ['down', 'lowerLayerDown', 'notPresent'].includes(link);

/** The default of the check port-utilization, in percent. */
export const BUSY = 90;

/** The utilization of the busier direction. */
export const busier = (a: number | null, b: number | null) => (a === null ? b : Math.max(a, b ?? 0));

/** Returns the stations by level, and within each by name. */
export function arrange(cables: Cable[], nameOf: (path: string) => string): Station[] {
  const stations = new Map<string, Station>();
  const neighbours = new Map<Station, Set<Station>>();
  const around = (station: Station) => [...(neighbours.get(station) ?? [])];
  const at = (id: string, announced?: string) => {
    const monitored = announced === undefined;
    const station = stations.get(id) ?? {
      id,
      name: announced ?? nameOf(id),
      monitored,
      level: 0,
      uplinks: [],
      below: [],
    };
    stations.set(id, station);
    return station;
  };
  const ends = cables.map((cable) => ({
    cable,
    a: at(cable.a),
    b: at(cable.b_id, cable.b_monitored ? undefined : cable.b),
  }));
  for (const { a, b } of ends) {
    neighbours.set(a, (neighbours.get(a) ?? new Set<Station>()).add(b));
    neighbours.set(b, (neighbours.get(b) ?? new Set<Station>()).add(a));
  }

  const distances = (from: Station[]) => {
    const hops = new Map(from.map((station) => [station, 0]));
    for (const [station, n] of hops)
      for (const next of neighbours.get(station) ?? []) if (!hops.has(next)) hops.set(next, n + 1);
    return hops;
  };
  const byName = (a: Station, b: Station) => natural(a.name, b.name) || natural(a.id, b.id);
  const done = new Set<Station>();
  for (const first of stations.values()) {
    if (done.has(first)) continue;
    const part = [...distances([first]).keys()];
    // The centre has the shortest paths to all others. A leaf can be the centre only in a network of two.
    const ranked = part
      .filter((station) => (part.length <= 2 ? station.monitored : around(station).length > 1))
      .map((station) => {
        const hops = [...distances([station]).values()];
        return { station, radius: hops.at(-1) ?? 0, total: hops.reduce((sum, n) => sum + n) };
      })
      .sort((a, b) => a.radius - b.radius || a.total - b.total || byName(a.station, b.station));
    const [best, second, third] = ranked;
    const ties = (other?: typeof best) => other?.radius === best?.radius && other?.total === best?.total;
    const pair = part.length > 2 && ties(second) && !ties(third); // redundant cores, and no ring
    for (const [station, level] of distances(ranked.slice(0, pair ? 2 : 1).map(({ station }) => station))) {
      station.level = level;
      done.add(station);
    }
  }

  const inOrder = (a: Station, b: Station) => a.level - b.level || byName(a, b);
  for (const { cable, a, b } of ends) {
    const [upper, lower] = inOrder(a, b) <= 0 ? [a, b] : [b, a];
    lower.uplinks.push({ cable, to: upper });
  }
  for (const station of stations.values()) {
    station.uplinks.sort((x, y) => inOrder(x.to, y.to) || natural(x.cable.a_port, y.cable.a_port));
    station.below = around(station)
      .filter(({ level }) => level > station.level)
      .sort(byName);
  }
  return [...stations.values()].sort(inOrder);
}

/** Adds to some stations all those on their ways to the centre, so that each of their uplinks can be drawn. */
export function withUplinks(stations: Iterable<Station>): Set<Station> {
  const all = new Set(stations);
  for (const station of all) for (const { to } of station.uplinks) all.add(to);
  return all;
}
