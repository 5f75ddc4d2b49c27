// The symbols of a mimic diagram, and the state that a value puts them in.
import { clamp, compact, type Pin, type SymbolName } from './model';
import type { Shown } from './values.svelte';

/** The words for on and off. A tank has a level instead. */
export const SYMBOLS = {
  pump: ['Running', 'Stopped'],
  valve: ['Open', 'Closed'],
  breaker: ['Closed', 'Open'],
  tank: [],
  fan: ['Running', 'Stopped'],
  door: ['Open', 'Closed'],
  lamp: ['On', 'Off'],
} satisfies Record<SymbolName, string[]>;

export const ROTATING: (SymbolName | undefined)[] = ['pump', 'valve', 'breaker', 'door'];

export interface SymbolState {
  state: 'on' | 'off' | 'level' | 'unknown';
  word: string;
  /** How full a tank is, from 0 to 1. */
  level?: number;
}

/** A symbol of a later version is shown as a plain value. */
export const symbolOf = (pin: Pin) => (pin.symbol && Object.hasOwn(SYMBOLS, pin.symbol) ? pin.symbol : undefined);

/** A pin from the editor, without empty fields and those that its symbol does not take. */
export function tidy({ rotate, above, on, off, min, max, controls, ...pin }: Pin): Pin {
  const meaning = on?.length || off?.length ? { on, off } : { above };
  return compact({
    ...pin,
    ...(pin.symbol === 'tank' ? { min, max } : pin.symbol && meaning),
    rotate: ROTATING.includes(pin.symbol) ? rotate : undefined,
    controls: controls?.map(compact),
  });
}

/** Only a good value that the pin gives a meaning has a state. */
export function stateOf(symbol: SymbolName, pin: Pin, shown: Shown): SymbolState {
  const { number, raw, doubt, loading } = shown;
  if (doubt || loading) return { state: 'unknown', word: doubt?.word ?? 'Loading' };
  const unknown = { state: 'unknown', word: `Unknown: ${shown.text}` } as const;
  const finite = number !== undefined && Number.isFinite(number);
  if (symbol === 'tank') {
    const [min, max] = [pin.min ?? 0, pin.max ?? 100];
    if (!finite) return unknown;
    return { state: 'level', word: shown.text, level: clamp((number - min) / (max - min), 0, 1) };
  }
  const [on, off] = SYMBOLS[symbol];
  const among = (values: string[] = []) =>
    values.some((value) => value === raw || (finite && value.trim() !== '' && Number(value) === number));
  const above = shown.type === 'bool' ? 0 : (pin.above ?? 0);
  const [isOn, isOff] = pin.on?.length
    ? [among(pin.on), among(pin.off)]
    : [finite && Math.abs(number) > above, finite && Math.abs(number) <= above];
  if (isOn === isOff) return unknown;
  return isOn ? { state: 'on', word: on ?? '' } : { state: 'off', word: off ?? '' };
}
