<!-- A button below a pin. Its dialog names what will really be done, whatever its label says. -->
<script lang="ts">
  import { describe } from '../../../api/tree';
  import { caption } from '../../../format/words';
  import { splitAddress } from '../../../history/series';
  import { labelOf } from '../../../state/labels.svelte';
  import { toastFailure } from '../../../state/overlays.svelte';
  import { useSites } from '../../../state/overview.svelte';
  import Mark from '../../../ui/Mark.svelte';
  import ControlDialog from '../ControlDialog.svelte';
  import { openCall } from '../calls';
  import { resolve, type Control } from '../model';
  import { useBoard } from '../values.svelte';

  let { control }: { control: Control } = $props();

  const [board, sites] = [useBoard(), useSites()];
  const [path, name] = $derived(splitAddress(resolve(board.root, control.target)));
  const locked = $derived(board.locked(control.target) || (sites.of(path)?.stale ? 'Its node cannot be reached' : ''));
  const setpoint = $derived(control.value ? undefined : board.setpoint(control.target));
  const label = $derived(control.label || `${caption(name)} ${control.value ?? ''}`.trim());

  async function open() {
    const [chosen, wanted] = [control, name];
    const context = await describe(path);
    const fn = context.functions.find((one) => one.name === wanted);
    const variable = context.variables.find((one) => one.name === wanted);
    const present = () => board.shown(chosen.target, { type: 'plan' });
    if (fn) await openCall(board, context, fn);
    else if (variable) board.open(ControlDialog, { context, variable, control: chosen, present });
  }
</script>

<button
  class={['button', { stale: setpoint?.doubt }]}
  disabled={Boolean(locked)}
  title={locked || setpoint?.doubt?.word || labelOf(path)}
  onclick={() => open().catch(toastFailure)}
>
  <bdi class="clip">{label}</bdi>
  {#if setpoint?.doubt}<Mark tone={setpoint.doubt.tone} label={setpoint.doubt.word} size={10} />{/if}
  {#if setpoint}<strong class="number">{setpoint.text}</strong>{/if}
</button>

<style>
  button {
    gap: 0.35em;
    max-width: 100%;
    height: 2.1em;
    padding: 0 0.65em;
    font-size: inherit;
  }
</style>
