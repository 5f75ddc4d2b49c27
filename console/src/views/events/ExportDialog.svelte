<script lang="ts">
  import { onDestroy } from 'svelte';
  import type { LogEvent } from '../../api/types';
  import { csv, download } from '../../format/download';
  import { plural } from '../../format/words';
  import { toast, toastFailure } from '../../state/overlays.svelte';
  import { useSites } from '../../state/overview.svelte';
  import Dialog from '../../ui/Dialog.svelte';
  import { searchPage, type Search } from './feed.svelte';

  let { search, close }: { search: Search; close: () => void } = $props();

  const MAX = 100_000;
  const sites = useSites();
  const COLUMNS = ['committed', 'time', 'severity', 'path', 'source', 'name', 'message'] as const;
  const ended = new AbortController();
  let format = $state('csv');
  let read = $state(0);
  onDestroy(() => ended.abort());

  async function save() {
    const events: LogEvent[] = [];
    const missing = new Set<string>();
    let cursor: string | undefined;
    do {
      const page = await searchPage(search, 1000, cursor, ended.signal);
      read = events.push(...page.events);
      for (const node of page.missing) missing.add(sites.titleOf(node.name));
      cursor = page.cursor;
    } while (cursor && events.length < MAX);
    const text =
      format === 'csv'
        ? csv([[...COLUMNS], ...events.map((e) => COLUMNS.map((c) => e[c] ?? ''))])
        : events.map((e) => `${JSON.stringify(e)}\n`).join('');
    download(`events.${format}`, text);
    toast(`Exported ${plural(events.length, 'event')}`);
    if (cursor) toastFailure('The file has only the newest events. Choose a shorter time range to export the rest.');
    if (missing.size) toastFailure(`The file may lack events of ${[...missing].join(', ')}.`);
    close();
  }
</script>

<Dialog help="form/event-export" title="Export events" submit="Export" onsubmit={save} {close}>
  <div class="stack tight">
    <label class="choice">
      <input type="radio" value="csv" bind:group={format} /><span>
        CSV<span class="hint">For spreadsheets: time, severity, source and message.</span>
      </span>
    </label>
    <label class="choice">
      <input type="radio" value="jsonl" bind:group={format} /><span>
        JSON Lines<span class="hint">For programs: every field of every event.</span>
      </span>
    </label>
  </div>
  <p class="hint" role="status">
    {read
      ? `${plural(read, 'event')} read…`
      : `All events that match the search, up to the newest ${MAX.toLocaleString('en')}.`}
  </p>
</Dialog>
