<!-- The past of one variable, read from its owner. -->
<script lang="ts">
  import { untrack } from 'svelte';
  import { Resource } from '../api/resource.svelte';
  import { describe } from '../api/tree';
  import { HOUR } from '../format/time';
  import { caption } from '../format/words';
  import { fullLabelOf } from '../state/labels.svelte';
  import { route } from '../state/route.svelte';
  import { session } from '../state/session.svelte';
  import Dialog from '../ui/Dialog.svelte';
  import Icon from '../ui/Icon.svelte';
  import DeleteDialog from './DeleteDialog.svelte';
  import { durationText, paramsOf, type Period } from './period';
  import PeriodPicker from './PeriodPicker.svelte';
  import Plot from './Plot.svelte';
  import { isCharted } from './series';
  import ShiftPicker from './ShiftPicker.svelte';
  import States from './States.svelte';

  interface Props {
    path: string;
    name: string;
    type: string;
    /** How far back it reaches at first. */
    last?: number;
    close: () => void;
  }
  let { path, name, type: known, last = HOUR, close }: Props = $props();

  // A reading without a value does not tell its type, and only the owner can delete history.
  const configures = $derived(session.can(path, 'configure'));
  const context = new Resource(async (signal) => (known === 'none' || configures ? describe(path, signal) : null));
  const deletable = $derived(configures && Boolean(context.value) && !context.value?.via?.length);
  let deleting = $state(false);
  let deletions = $state(0);
  const type = $derived(context.value?.variables.find((v) => v.name === name)?.type ?? known);

  let period = $state.raw<Period>(untrack(() => last));
  let shift = $state(0);
  const address = $derived(`${path}:${name}`);
  const explore = $derived(
    route.to('explore', { v: address, ...paramsOf(period), shift: shift ? durationText(shift) : undefined }),
  );
</script>

<Dialog help="form/chart" title="{fullLabelOf(path)}: {caption(name)}" {close} wide>
  <div class="row wrapping">
    <PeriodPicker {period} onchange={(chosen) => (period = chosen)} />
    <span class="grow"></span>
    {#if isCharted(type)}<ShiftPicker bind:shift />{/if}
  </div>
  <div class="card">
    {#key deletions}
      {#if isCharted(type)}<Plot
          variables={[address]}
          {period}
          {shift}
          table
          forecast
          onzoom={(range) => (period = range)}
        />
      {:else}<States {address} {period} />{/if}
    {/key}
  </div>
  {#snippet footer()}
    {#if isCharted(type)}
      <a class="button" href={explore} onclick={close}><Icon name="explore" />Compare in Explore</a>
    {/if}
    {#if deletable && typeof period !== 'number'}
      <button type="button" class="button quiet" onclick={() => (deleting = true)}>Delete this range…</button>
    {/if}
  {/snippet}
</Dialog>
{#if deleting && typeof period !== 'number'}
  <DeleteDialog {address} range={period} done={() => deletions++} close={() => (deleting = false)} />
{/if}

<style>
  .card {
    height: 420px;
  }
</style>
