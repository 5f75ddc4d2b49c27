<!-- A symbol in the calm style of ISA-101: solid if on, hollow if off, dashed with a question mark if unknown. -->
<script lang="ts">
  import type { SymbolName } from './model';
  import { ROTATING, type SymbolState } from './symbols';

  interface Props {
    symbol: SymbolName;
    state: SymbolState['state'];
    level?: number;
    rotate?: number;
  }
  let { symbol, state, level = 0, rotate = 0 }: Props = $props();

  const circle = (r: number) => `M24 ${24 - r}a${r} ${r} 0 1 0 0 ${2 * r}a${r} ${r} 0 1 0 0 ${-2 * r}z`;
  const BLADES = 'M24 24c-9-6-6-15 0-15s6 9 0 15c10-5 16 2 13 7.5s-11 1-13-7.5c-1 11-10 12.5-13 7.5s5-10 13-7.5z';
  /** The outline, and what is drawn on it in each state. */
  const SHAPES: Record<SymbolName, { body: string; on?: string; off?: string }> = {
    pump: { body: circle(19), on: 'M17 13l20 11-20 11z', off: 'M18 18h12v12H18z' },
    valve: { body: 'M4 10l40 28V10L4 38z', on: 'M12 7h24', off: 'M24 6v36' },
    breaker: { body: 'M7 7h34v34H7z', on: 'M7 24h34', off: 'M7 24h8l16-11M34 24h7' },
    tank: { body: 'M7 7q17-8 34 0v38H7z' },
    fan: { body: circle(19), on: BLADES, off: 'M24 24V11M24 24l11 7M24 24l-11 7' },
    door: { body: 'M11 4h26v40H11z', on: 'M14 7l12 6v24l-12 4z', off: 'M31 22v5' },
    lamp: {
      body: circle(13),
      on: 'M24 2v5M24 41v5M2 24h5M41 24h5M8 8l4 4M36 36l4 4M8 40l4-4M36 12l4-4',
      off: 'M15 15l18 18M15 33l18-18',
    },
  };
  const shape = $derived(SHAPES[symbol]);
</script>

<svg viewBox="0 0 48 48" data-state={state} data-symbol={symbol} aria-hidden="true">
  <g transform="rotate({ROTATING.includes(symbol) ? Number(rotate) : 0} 24 24)">
    <path class="body" d={shape.body} />
    {#if state === 'on' || state === 'off'}<path class="detail" d={shape[state]} />{/if}
  </g>
  {#if state === 'level'}<rect x="10" y={42 - 33 * level} width="28" height={33 * level} />{/if}
  {#if state === 'unknown'}<path class="question" d="M19 20a5 5 0 1 1 7 4.5q-2 1-2 3.5M24 33v.1" />{/if}
</svg>

<style>
  svg {
    display: block;
    width: 3.8em;
    height: 3.8em;
    fill: none;
    stroke: var(--text-2);
    stroke-width: 2;
    stroke-linecap: round;
    stroke-linejoin: round;
  }
  .body {
    fill: var(--raised);
  }
  [data-state='on'] .body {
    fill: var(--text-2);
  }
  [data-state='on']:not([data-symbol='lamp'], [data-symbol='valve']) .detail {
    fill: var(--raised);
    stroke: var(--raised);
  }
  rect {
    fill: var(--neutral);
    stroke: none;
  }
  [data-state='unknown'] .body {
    fill: var(--unknown-soft);
    stroke: var(--unknown-mark);
    stroke-dasharray: 3 4;
  }
  .question {
    stroke: var(--unknown);
    stroke-width: 3;
  }
</style>
