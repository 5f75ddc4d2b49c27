// A Mercator projection onto the unit square, and country outlines that ship with the console.
import { feature } from 'topojson-client';
import outlines from 'world-atlas/countries-50m.json?url';

export type Point = [x: number, y: number];

export interface Ring {
  points: Point[];
  box: [left: number, top: number, right: number, bottom: number];
}

export function project(longitude: number, latitude: number): Point {
  const radians = (Math.max(-85, Math.min(85, latitude)) * Math.PI) / 180;
  return [(longitude + 180) / 360, 0.5 - Math.log(Math.tan(Math.PI / 4 + radians / 2)) / (2 * Math.PI)];
}

/** How many metres one unit of the projection is at a given y. */
export const metresPerUnit = (y: number) => 40_075_000 / Math.cosh((0.5 - y) * 2 * Math.PI);

export function bounds(points: Point[]): Ring['box'] {
  const box: Ring['box'] = [Infinity, Infinity, -Infinity, -Infinity];
  for (const [x, y] of points)
    box.splice(0, 4, Math.min(box[0], x), Math.min(box[1], y), Math.max(box[2], x), Math.max(box[3], y));
  return box;
}

function ring(coordinates: number[][]): Ring {
  let previous: number | undefined;
  const points = coordinates.map(([longitude = 0, latitude = 0]) => {
    // A ring that crosses the date line continues beyond it instead of jumping across the map.
    previous = longitude + 360 * Math.round(((previous ?? longitude) - longitude) / 360);
    return project(previous, latitude);
  });
  const shift = Math.floor((bounds(points)[0] + bounds(points)[2]) / 2);
  const moved = points.map(([x, y]): Point => [x - shift, y]);
  return { points: moved, box: bounds(moved) };
}

let loaded: Ring[] | undefined;

export async function countries(): Promise<Ring[]> {
  if (loaded) return loaded;
  const world = await (await fetch(outlines)).json();
  const { features } = feature(world, world.objects.countries) as unknown as GeoJSON.FeatureCollection<
    GeoJSON.Polygon | GeoJSON.MultiPolygon
  >;
  const shapes = features.filter((f) => f.properties?.name !== 'Antarctica').map((f) => f.geometry);
  return (loaded = shapes.flatMap((g) => (g.type === 'Polygon' ? g.coordinates : g.coordinates.flat())).map(ring));
}
