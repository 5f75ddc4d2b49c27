<!-- A value or a symbol on a plan, with its controls below it. -->
<script lang="ts">
  import { namesOf } from '../../../history/names';
  import { labelOf } from '../../../state/labels.svelte';
  import { useSites } from '../../../state/overview.svelte';
  import { route } from '../../../state/route.svelte';
  import Mark from '../../../ui/Mark.svelte';
  import Glyph from '../Glyph.svelte';
  import type { Pin } from '../model';
  import { stateOf, symbolOf } from '../symbols';
  import { alarmIn, useBoard } from '../values.svelte';
  import Overridden from './Overridden.svelte';
  import PlanControl from './PlanControl.svelte';

  /** `claimed` holds the addresses that the plan's symbols show. */
  let { pin, claimed }: { pin: Pin; claimed: string[] } = $props();

  const [board, sites] = [useBoard(), useSites()];
  const shown = $derived(board.shown(pin.variable, { type: 'plan' }));
  const [name = ''] = $derived(namesOf([shown.labels], sites));
  const label = $derived(pin.label || labelOf(shown.labels.path ?? ''));
  const href = $derived(route.panel({ context: shown.labels.path }));
  const symbol = $derived(symbolOf(pin));
</script>

<div class="place" role="group" aria-label={label} style:left="{pin.x}%" style:top="{pin.y}%">
  {#if symbol}
    {const { state, word, level } = $derived(stateOf(symbol, pin, shown))}
    {const alarm = $derived(alarmIn(shown.labels, claimed))}
    <a
      class={['symbol', { alarm }]}
      data-tone={alarm?.tone}
      title="{name}: {word}{alarm ? `\n${alarm.message}` : ''}"
      aria-label="{label}: {word}"
      {href}
    >
      <Glyph {symbol} {state} {level} rotate={pin.rotate} />
    </a>
    <div class="below">
      <p class={['caption', { stale: state === 'unknown' }]}>
        <bdi class="name" title={label}>{label}</bdi>
        <strong class={['clip', { toned: state === 'unknown' }]} data-tone="unknown">{word}</strong>
        {#if alarm}<span class="row toned" data-tone={alarm.tone}>
            <Mark tone={alarm.tone} size={10} />{alarm.word}
          </span>{/if}
        <Overridden of={shown} />
      </p>
      {#each pin.controls ?? [] as control, i (i)}<PlanControl {control} />{/each}
    </div>
  {:else}
    {const verdict = $derived(shown.doubt ?? shown.alarm)}
    <a
      class={['pin', { abnormal: verdict, stale: shown.doubt }]}
      data-tone={verdict?.tone ?? 'normal'}
      title="{name}{verdict ? `: ${verdict.word}` : ''}"
      {href}
    >
      <bdi class="hint clip">{verdict?.word ?? label}</bdi>
      <span class="row number">
        {#if verdict}<Mark tone={verdict.tone} size={10} />{/if}<strong>{shown.text}</strong>
      </span>
      <Overridden of={shown} />
    </a>
    <div class="below">
      {#each pin.controls ?? [] as control, i (i)}<PlanControl {control} />{/each}
    </div>
  {/if}
</div>

<style>
  .place {
    position: absolute;
    width: max-content;
    translate: -50% -50%;
  }
  .place:has(.abnormal, .alarm),
  .place:focus-within {
    z-index: 1;
  }
  .symbol {
    display: block;
    border-radius: var(--radius);
    background-color: var(--surface);
    font-size: var(--pin-size);
  }
  .alarm {
    outline: 3px solid var(--tone-mark);
  }
  .below {
    position: absolute;
    top: calc(100% + 4px);
    left: 50%;
    display: flex;
    flex-wrap: wrap;
    justify-content: center;
    gap: 3px;
    width: 10em;
    font-size: var(--pin-size);
    line-height: 1.3;
    pointer-events: none;
    translate: -50%;
  }
  .below > :global(*) {
    pointer-events: auto;
  }
  .caption {
    display: grid;
    grid-template-columns: minmax(0, 1fr);
    justify-items: center;
    width: 100%;
    padding: 1px 4px;
    border-radius: 4px;
    background-color: var(--surface);
    text-align: center;
  }
  .caption > * {
    gap: 4px;
    max-width: 100%;
  }
  .name {
    color: var(--text-2);
    overflow-wrap: anywhere;
  }
  .pin {
    display: flex;
    flex-direction: column;
    align-items: center;
    max-width: 140px;
    padding: 3px 8px 2px;
    border: 1px solid var(--line-strong);
    border-radius: var(--radius);
    background-color: var(--raised);
  }
  .pin > * {
    gap: 4px;
    max-width: 100%;
  }
  .pin.abnormal {
    border-color: var(--tone-mark);
    background-color: var(--tone-soft);
  }
  .abnormal:not(.stale) {
    color: var(--tone);
  }
  @container (max-width: 420px) {
    .pin {
      padding: 0 4px;
      font-size: 12px;
    }
    .hint {
      display: none;
    }
    :global(.roomy) .hint {
      display: block;
    }
  }
</style>
