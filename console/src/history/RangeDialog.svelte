<script lang="ts">
  import { MINUTE } from '../format/time';
  import { clock } from '../state/clock.svelte';
  import Dialog from '../ui/Dialog.svelte';
  import type { Range } from './period';

  let { range, onchange, close }: { range: Range; onchange: (range: Range) => void; close: () => void } = $props();

  const local = (time: number) =>
    new Date(time - new Date(time).getTimezoneOffset() * MINUTE).toISOString().slice(0, 16);
  let from = $derived(local(range.from));
  let until = $derived(local(range.until));

  async function show() {
    const chosen = { from: Date.parse(from), until: Math.min(Date.parse(until), clock.read()) };
    if (!(chosen.from >= 0 && chosen.from < chosen.until))
      throw new Error('The start must lie before the end, and between 1970 and now');
    onchange(chosen);
    close();
  }
</script>

<Dialog title="Time range" submit="Show" onsubmit={show} {close}>
  <div class="columns">
    <label class="field">
      <span>From</span><input class="input" type="datetime-local" required bind:value={from} />
    </label>
    <label class="field">
      <span>Until</span><input class="input" type="datetime-local" required bind:value={until} />
    </label>
  </div>
  <p class="hint">In your time zone, {Intl.DateTimeFormat().resolvedOptions().timeZone}.</p>
</Dialog>
