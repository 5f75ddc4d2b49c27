<!-- The history of a variable that is not a number: when it had which value. -->
<script lang="ts">
  import { api } from '../api/http';
  import { Resource } from '../api/resource.svelte';
  import { valueKey, type Key } from '../format/order';
  import { duration, exact, SECOND, withLocalTimes } from '../format/time';
  import { isAbnormal, toneOf, type Tone } from '../format/tones';
  import { display } from '../format/values';
  import { capital, caption } from '../format/words';
  import { clock } from '../state/clock.svelte';
  import Empty from '../ui/Empty.svelte';
  import Loaded from '../ui/Loaded.svelte';
  import SortedTable from '../ui/SortedTable.svelte';
  import { iso, rangeOf, type Period } from './period';
  import { absence } from './series';

  interface Props {
    address: string;
    period: Period;
    /** Called if there is nothing to show, because the variable is not recorded. */
    onunrecorded?: () => void;
  }
  let { address, period, onunrecorded }: Props = $props();

  const ROWS = 500;
  const past = new Resource(async (signal) => {
    const { from, until } = rangeOf(period, clock.read());
    const query = { from: iso(from), until: iso(until), limit: 40_000 };
    const history = await api('GET', '/history/{address}', { at: address, query, signal });
    const states: { from: number; until: number; text: string; good: boolean; key: Key; time: string }[] = [];
    const samples = [...(history.previous ? [history.previous] : []), ...history.samples];
    // Nothing is known beyond a full page, or beyond a copy whose owner does not answer.
    const cut = history.next ?? (history.missing.length ? samples.at(-1)?.time : undefined);
    const end = cut ? Math.max(from, Date.parse(cut)) : until;
    for (const { time, value, quality, reason } of samples) {
      const [start, good, last] = [Math.max(from, Date.parse(time)), quality === 'good', states.at(-1)];
      const text = good ? display(value, history.type) : `No good value: ${caption(reason || quality || 'gap')}`;
      if (last?.text === text) continue;
      if (last) last.until = start;
      states.push({ from: start, until: end, text, good, time, key: valueKey(value, history.type) });
    }
    if (!history.recording && !history.missing.length && !states.length) onunrecorded?.();
    return { history, states, from, length: until - from };
  }, 15 * SECOND);

  function tone(text: string): Tone {
    const known = toneOf(text === 'lowerLayerDown' ? 'down' : text.toLowerCase());
    return isAbnormal(known) ? known : 'normal';
  }

  /** Percentages of grey, which tell apart the values whose meaning is not known. */
  const SHADES = [35, 10, 70, 22, 52];
  const greys = $derived(
    [...new Set(past.value?.states.filter((s) => s.good && tone(s.text) === 'normal').map((s) => s.text))].sort(),
  );
  const shade = (text: string) => SHADES[greys.indexOf(text) % SHADES.length] ?? 45;
</script>

<Loaded from={past}>
  {#snippet children({ history, states, from, length })}
    {#each history.missing as node (node.id)}<p class="notice" data-tone="unknown">{absence(node)}</p>{/each}
    {#each history.warnings ?? [] as text (text)}<p class="notice" data-tone="unknown">
        {capital(withLocalTimes(text))}
      </p>{/each}
    {#if history.next}<p class="notice" data-tone="unknown">
        There are too many samples: this ends at {exact(history.next)}. Choose a shorter range.
      </p>{/if}
    {#if states.length}
      <div class="band stale" aria-hidden="true">
        {#each states.slice(-ROWS).filter((state) => state.good) as state, i (i)}
          <span
            class="clip small"
            data-tone={tone(state.text)}
            title={state.text}
            style:--shade="{shade(state.text)}%"
            style:left="{(100 * (state.from - from)) / length}%"
            style:width="{(100 * (state.until - state.from)) / length}%"
          >
            {state.text}
          </span>
        {/each}
      </div>
      <!-- svelte-ignore a11y_no_noninteractive_tabindex (a scrolling region must be reachable by keyboard) -->
      <div class="scroll" role="region" aria-label="Changes" tabindex="0">
        <SortedTable
          rows={states.toReversed()}
          key={(r) => r.time}
          limit={ROWS}
          partial={Boolean(history.next)}
          columns={[
            { title: 'Since', by: (r) => r.from },
            { title: 'Value', by: (r) => (r.good ? r.key : undefined) },
            { title: 'For', by: (r) => r.until - r.from, class: 'right' },
          ]}
        >
          {#snippet children(state)}
            <tr class={{ stale: !state.good }}>
              <td class="number soft">{exact(state.from)}</td>
              <td class="fill" title={state.text}>{state.text}</td>
              <td class="right number">{duration(state.until - state.from)}</td>
            </tr>
          {/snippet}
        </SortedTable>
        {#if states.length > ROWS}<p class="pad muted">The table shows {ROWS} of {states.length} changes.</p>{/if}
      </div>
    {:else if !history.missing.length}
      <Empty
        icon="explore"
        title="No values in this range"
        text={history.recording ? 'Choose a longer one.' : 'This variable is not being recorded.'}
      />
    {/if}
  {/snippet}
</Loaded>

<style>
  .band {
    position: relative;
    flex: none;
    height: 36px;
    margin: 16px;
    overflow: hidden;
    border-radius: var(--radius);
  }
  .band span {
    position: absolute;
    min-width: 2px;
    height: 100%;
    border-left: 1px solid var(--surface);
    background: color-mix(in srgb, var(--tone-mark) var(--shade), var(--surface));
    color: var(--text);
    line-height: 36px;
    text-indent: 8px;
  }
  .notice {
    margin: 16px 16px 0;
  }
</style>
