<!-- Changes an object's relinquish default, unless somebody else has since it was shown. -->
<script lang="ts">
  import { untrack } from 'svelte';
  import { call, records } from '../../api/tree';
  import type { CommandReport, Context } from '../../api/types';
  import { isUneventful } from '../../format/commands';
  import { title } from '../../format/paths';
  import CommandOutcome from '../../forms/CommandOutcome.svelte';
  import Owner from '../../forms/Owner.svelte';
  import { toast } from '../../state/overlays.svelte';
  import { session } from '../../state/session.svelte';
  import Dialog from '../../ui/Dialog.svelte';
  import Icon from '../../ui/Icon.svelte';
  import { withUnit, type Read } from './objects';
  import { controlOf, DEFAULT, slotsOf, type Policy } from './priorities';

  let { context, read, policy, close }: { context: Context; read: Read; policy: Policy; close: () => void } = $props();

  const id = $props.id();
  const present = $derived(slotsOf(read).get(DEFAULT)?.value ?? '');
  const states = $derived(records(read('states')?.value));
  const unit = $derived(read('value')?.unit);

  const opened = untrack(() => present);
  let value = $state(untrack(() => states.find((state) => state.text === opened)?.value ?? opened));
  let report = $state.raw<CommandReport>();
  /** Set after a failed attempt, whose error has told the user about any change in the device. */
  let tried = false;

  async function save() {
    // A state is sent by its name if that is unique, because the node checks names against the device.
    const text = states.find((state) => state.value === value)?.text ?? value;
    const named = text !== value && states.filter((state) => state.text === text).length === 1;
    const texts: Record<string, string> = named ? { text } : { value };
    texts.expected = tried ? present : opened;
    tried = true;

    report = (await call(`${context.path}:set_default`, { texts })).command;
    if (!isUneventful(report)) return;
    toast(`${report ? 'Confirmed. ' : ''}The default of ${title(context)} is saved.`);
    close();
  }
</script>

<Dialog
  help="form/bacnet-default"
  title="Default of {title(context)}"
  submit="Save to the device"
  onsubmit={report || policy.schedulesRefused ? undefined : save}
  {close}
>
  {#if report}
    <CommandOutcome {report} />
  {:else if policy.schedulesRefused}
    <div class="notice" data-tone="normal" role="status">
      <Icon name="lock" />
      <p>
        This site does not allow changes to schedules and defaults. An administrator at
        {context.via?.at(-1) ?? session.nodeName} can set the device’s <code>allow_schedules</code>.
      </p>
    </div>
  {:else}
    <div class="field">
      <div class="row"><label for={id}>New default</label><span class="hint">{unit}</span></div>
      {#if states.length}
        <select {id} class="input" required bind:value>
          {#each states as state, i (i)}<option value={state.value}>{state.text}</option>{/each}
        </select>
      {:else}
        <input {id} class="input" required bind:value />
      {/if}
      <p class="hint">The value while no priority is in use. It is now {withUnit(present, unit)}.</p>
    </div>
    {#if controlOf(read) === DEFAULT}
      <p class="notice" data-tone="warning" role="status">
        <Icon name="warning" />The default is in control, so the change takes effect at once.
      </p>
    {/if}
    <Owner {context} />
  {/if}
</Dialog>
