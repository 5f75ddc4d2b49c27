<script lang="ts">
  import type { LogEvent } from '../../api/types';
  import { DAY, exact, monthAndDay, timeOfDay } from '../../format/time';
  import { toneOf } from '../../format/tones';
  import { caption } from '../../format/words';
  import { clock } from '../../state/clock.svelte';
  import { useSites } from '../../state/overview.svelte';
  import { session } from '../../state/session.svelte';
  import { Held } from '../../ui/held.svelte';
  import Mark from '../../ui/Mark.svelte';
  import Status from '../../ui/Status.svelte';
  import Time from '../../ui/Time.svelte';
  import VirtualList from '../../ui/VirtualList.svelte';
  import { eventKey } from './feed.svelte';

  interface Props {
    events: LogEvent[];
    /** The short form has no header and fewer columns. */
    short?: boolean;
    selected?: string;
    onopen: (event: LogEvent) => void;
    onend?: () => void;
  }
  let { events, short = false, selected, onopen, onend }: Props = $props();

  const sites = useSites();
  let pointed = $state(false);
  let scrolled = $state(false);
  let newest = Infinity;

  // While the user points at the list or has scrolled down, newer events wait above it.
  const rows = $derived.by(() => {
    if (pointed || scrolled) return events.filter((event) => Date.parse(event.committed) <= newest);
    newest = Date.parse(events[0]?.committed ?? '') || Infinity;
    return events;
  });
  const held = new Held(
    () => rows,
    eventKey,
    () => scrolled,
  );
  const waiting = $derived(events.length - rows.length);
  const stamp = (time: string) =>
    (clock.read() - Date.parse(time) > DAY / 2 ? `${monthAndDay(time)} ` : '') + timeOfDay(time);

  function onwindow(visible: LogEvent[], atEnd: boolean) {
    scrolled = visible.length > 0 && visible[0] !== held.rows[0];
    if (atEnd) onend?.();
  }

  function showNewest(event: MouseEvent) {
    (event.currentTarget as Element).parentElement?.querySelector('[data-list]')?.scrollTo(0, 0);
    pointed = false;
  }
</script>

<div class={['events', { short }]}>
  {#if !short}<div class="grid-row head">
      <span>Time</span><span>Severity</span><span class="wide-only">Node</span><span class="wide-only">
        Source
      </span><span>Message</span>
    </div>{/if}
  <VirtualList
    items={held.rows}
    key={eventKey}
    label="Events"
    height={short ? 32 : 28}
    bind:pointed
    {onopen}
    {onwindow}
    onmove={selected ? onopen : undefined}
    selected={(event) => eventKey(event) === selected}
  >
    {#snippet row(event)}
      {const node = $derived(
        event.node === session.node?.id ? session.nodeName : event.path && sites.of(event.path)?.name,
      )}
      <div class="grid-row">
        {#if short}
          <span role="gridcell" class="row"><Mark tone={toneOf(event.severity)} label={event.severity} /></span>
          <span role="gridcell" class="clip" title={event.message}>{event.message}</span>
          <span role="gridcell" class="muted clip wide-only">{node}</span>
          <span role="gridcell" class="muted right"><Time at={event.committed} bare /></span>
        {:else}
          <span role="gridcell" class="muted number" title={exact(event.committed)}>{stamp(event.committed)}</span>
          <span role="gridcell">
            <Status word={event.severity} tone={event.severity === 'info' ? 'normal' : undefined} />
          </span>
          <span role="gridcell" class="soft clip wide-only">{node}</span>
          <span role="gridcell" class="soft clip wide-only">
            {event.name?.startsWith('alert_') ? caption(event.name) : event.source}
          </span>
          <span role="gridcell" class="clip">
            {#if event.count}<span class="badge">{event.count}×</span>{/if}
            {event.message || event.name}
          </span>
        {/if}
      </div>
    {/snippet}
  </VirtualList>
  {#if waiting}<button class="button compact waiting" onclick={showNewest}>{waiting} newer</button>{/if}
</div>

<style>
  .events {
    --columns: 108px 80px minmax(64px, 9%) minmax(88px, 13%) minmax(0, 1fr);
    position: relative;
    display: flex;
    flex: 1;
    flex-direction: column;
    min-height: 0;
  }
  .events.short {
    --columns: 12px minmax(0, 1fr) auto 48px;
  }
  .waiting {
    position: absolute;
    top: 4px;
    left: 50%;
    translate: -50%;
    box-shadow: var(--shadow);
  }
  @media (max-width: 760px) {
    .events {
      --columns: auto 76px minmax(0, 1fr);
    }
    .events.short {
      --columns: 12px minmax(0, 1fr) 48px;
    }
  }
</style>
