<!-- A formatted value with a smaller unit. It opens the history of what it shows. -->
<script lang="ts">
  import HistoryDialog from '../../../history/HistoryDialog.svelte';
  import { openDialog } from '../../../state/overlays.svelte';
  import { route } from '../../../state/route.svelte';
  import type { Shown } from '../values.svelte';

  let { shown, query = '' }: { shown: Shown; query?: string } = $props();

  const [, number = '', unit] = $derived(
    (shown.unit && /^(\S+) (\S+)$/.exec(shown.text)) || ['', shown.text, undefined],
  );

  function open() {
    const { path = '', __name__: name = '' } = shown.labels;
    if (query) route.go(route.to('explore', { q: query }));
    else if (shown.type) openDialog(HistoryDialog, { path, name, type: shown.type });
  }
</script>

<button
  class={['number clip', { toned: shown.alarm }]}
  data-tone={shown.alarm?.tone}
  title="Show its history"
  aria-busy={shown.loading}
  onclick={open}
>
  {number}{#if unit}<small>&nbsp;{unit}</small>{/if}
</button>

<style>
  button {
    max-width: 100%;
    font-weight: 600;
    letter-spacing: -0.02em;
  }
  small {
    color: var(--text-3);
    font-size: max(0.5em, 12px);
    font-weight: 400;
    letter-spacing: 0;
  }
</style>
