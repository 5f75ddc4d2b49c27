// A rotation as the form holds it.
import { textColumns } from '../../api/tree';
import { DAY, parseDuration } from '../../format/time';

const FIELDS = ['name', 'users', 'shift', 'start', 'end', 'hours', 'holidays'] as const;

export type Layer = Record<(typeof FIELDS)[number], string>;

/** A rota's "2030-01-07" or "2030-01-07 9:00" as the value of a datetime-local input. */
function toInput(text: string): string {
  const [date, time = '00:00'] = text.trim().split(/[ T]+/);
  return date ? `${date}T${time.padStart(5, '0')}` : '';
}

export function layerOf(stored: Partial<Layer> = {}): Layer {
  const { name = '', users = '', shift = '', start = '', end = '', hours = '', holidays = '' } = stored;
  return { name, users, shift, start: toInput(start), end: toInput(end), hours, holidays };
}

/** "168h0m0s" as "7d", and "12h0m0s" as "12h". */
export function shortShift(text: string): string {
  const days = parseDuration(text) / DAY;
  return Number.isInteger(days) ? `${days}d` : text.replace(/(?<=[hm])(0m)?0s$/, '');
}

export const layersTable = (layers: Layer[]) => ({
  columns: textColumns(FIELDS),
  rows: layers.map((layer) => FIELDS.map((name) => layer[name])),
});
