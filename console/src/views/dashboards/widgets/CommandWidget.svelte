<!-- The dialog that it opens names what will really be done, whatever the widget's title says. -->
<script lang="ts">
  import { describe } from '../../../api/tree';
  import { title } from '../../../format/paths';
  import { caption } from '../../../format/words';
  import CallDialog from '../../../forms/CallDialog.svelte';
  import WriteDialog from '../../../forms/WriteDialog.svelte';
  import { splitAddress } from '../../../history/series';
  import { openDialog, toastFailure } from '../../../state/overlays.svelte';
  import { session } from '../../../state/session.svelte';
  import { resolve, type Widget } from '../model';
  import { useBoard } from '../values.svelte';

  let { widget }: { widget: Widget } = $props();

  const board = useBoard();
  const [path, name] = $derived(splitAddress(resolve(board.root, widget.target ?? '/')));
  const context = $derived(board.context(path));
  const locked = $derived.by(() => {
    const target = [...(context?.functions ?? []), ...(context?.variables.filter((v) => v.writable) ?? [])].find(
      (one) => one.name === name,
    );
    if (!target) return context === undefined ? 'Loading…' : 'Not found';
    return session.can(path, target.right ?? 'operate') ? '' : `Needs ${target.right ?? 'operate'}`;
  });

  /** The dialog shows the value and the link as they are now. */
  async function open() {
    const context = await describe(path);
    const fn = context.functions.find((one) => one.name === name);
    const variable = context.variables.find((one) => one.name === name);
    if (fn) openDialog(CallDialog, { context, fn });
    else if (variable) openDialog(WriteDialog, { context, variable });
  }
</script>

<div class="row">
  <span class="grow clip muted" title={path}>{locked || (context && title(context))}</span>
  <button class="button" disabled={Boolean(locked)} onclick={() => open().catch(toastFailure)}>{caption(name)}…</button>
</div>

<style>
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
