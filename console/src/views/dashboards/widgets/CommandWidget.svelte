<!-- The dialog that it opens names what will really be done, whatever the widget's title says. -->
<script lang="ts">
  import { describe } from '../../../api/tree';
  import { title } from '../../../format/paths';
  import { caption } from '../../../format/words';
  import WriteDialog from '../../../forms/WriteDialog.svelte';
  import { splitAddress } from '../../../history/series';
  import { toastFailure } from '../../../state/overlays.svelte';
  import { useSites } from '../../../state/overview.svelte';
  import { openCall } from '../calls';
  import { resolve, type Widget } from '../model';
  import { unknown, useBoard } from '../values.svelte';
  import Verdict from './Verdict.svelte';

  let { widget }: { widget: Widget } = $props();

  const [board, sites] = [useBoard(), useSites()];
  const [path, name] = $derived(splitAddress(resolve(board.root, widget.target ?? '/')));
  const context = $derived(board.context(path));
  const locked = $derived(board.locked(widget.target ?? '/'));
  const setpoint = $derived(board.setpoint(widget.target ?? '/'));
  const doubt = $derived(setpoint?.doubt ?? (sites.of(path)?.stale ? unknown('Stale') : undefined));

  /** The dialog shows the value and the link as they are now. */
  async function open() {
    const context = await describe(path);
    const fn = context.functions.find((one) => one.name === name);
    const variable = context.variables.find((one) => one.name === name);
    if (fn) await openCall(board, context, fn);
    else if (variable) board.open(WriteDialog, { context, variable });
  }
</script>

<div class={['row', { stale: doubt }]}>
  <span class="grow clip muted" title={path}>{locked || (context && title(context))}</span>
  {#if doubt}<Verdict of={{ doubt: { ...doubt, since: undefined } }} />{:else if setpoint}<strong class="number clip">
      {setpoint.text}
    </strong>{/if}
  <button class="button" disabled={Boolean(locked)} onclick={() => open().catch(toastFailure)}>{caption(name)}…</button>
</div>

<style>
  strong {
    flex: none;
    max-width: 40%;
  }
  div {
    flex: 1;
    padding: 0 12px 8px 16px;
  }
  @container (max-width: 220px) {
    span {
      display: none;
    }
    button {
      flex: 1;
    }
  }
</style>
