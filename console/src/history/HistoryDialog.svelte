<!-- The past of one variable, read from its owner. -->
<script lang="ts">
  import { api, at } from '../api/http';
  import { Resource } from '../api/resource.svelte';
  import { DAY, duration, exact, HOUR, MINUTE, parseDuration, SECOND } from '../format/time';
  import { quantity } from '../format/values';
  import { caption } from '../format/words';
  import Dialog from '../ui/Dialog.svelte';
  import Empty from '../ui/Empty.svelte';
  import Loaded from '../ui/Loaded.svelte';
  import Chart from './Chart.svelte';
  import { columnsOf, type History, type Range } from './columns';

  let { path, name, close }: { path: string; name: string; close: () => void } = $props();

  const SPANS = [5 * MINUTE, HOUR, 6 * HOUR, DAY, 7 * DAY, 30 * DAY, 365 * DAY];
  const PERIODS = 500;
  const ABSENT: Record<string, string> = {
    down: 'It cannot be reached, and history is stored only there.',
    timeout: 'It did not answer in time.',
    version: 'It, or a node on the way, runs a version without history.',
  };
  let span = $state(HOUR);
  let zoom = $state.raw<Range>();

  const past = new Resource(async (signal) => {
    const range = zoom ?? { from: Date.now() - span, until: Date.now() };
    const [from, until] = [range.from, range.until].map((time) => new Date(time).toISOString());
    const step = Math.ceil((range.until - range.from) / PERIODS);
    const query = { from, until, step: step < SECOND ? `${step}ms` : `${Math.ceil(step / SECOND)}s` };
    const history = await api<History>('GET', at('history', `${path}:${name}`), { query, signal });
    return { history, range, columns: columnsOf(history, range) };
  }, 30 * SECOND);
</script>

<Dialog title="History of {caption(name)}" {close} wide>
  <div class="row">
    <div class="segments" role="group" aria-label="Time range">
      {#each SPANS as one (one)}
        <button type="button" aria-pressed={!zoom && span === one} onclick={() => ([span, zoom] = [one, undefined])}>
          {duration(one)}
        </button>
      {/each}
    </div>
    {#if zoom}<button type="button" class="button compact" onclick={() => (zoom = undefined)}>Reset zoom</button>{/if}
  </div>
  <Loaded from={past}>
    {#snippet children({ history, range, columns })}
      {#if history.missing[0]}
        <Empty
          icon="offline"
          title="No answer from {history.missing[0].name}"
          text={ABSENT[history.missing[0].reason] ?? 'Its history could not be read.'}
        />
      {:else if columns.mean.every((value) => value === null)}
        <Empty
          icon="info"
          title="No good values in this range"
          text={history.recording ? 'Choose a longer one.' : 'This variable is not being recorded.'}
        />
      {:else}
        <Chart
          {columns}
          {range}
          format={(value) => quantity(value, history.type === 'duration' ? 's' : history.unit)}
          onzoom={({ from, until }) => (zoom = { from, until: Math.max(until, from + SECOND) })}
        />
        <p class="muted">
          {exact(range.from)} to {exact(range.until)}, in periods of {duration(parseDuration(history.step ?? ''))}.
          Shaded times have no good value. Drag to zoom.
        </p>
      {/if}
    {/snippet}
  </Loaded>
</Dialog>
