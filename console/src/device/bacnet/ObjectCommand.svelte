<!-- The dialog for an object's `write` or `release`, away from its page. It loads what that page would know. -->
<script lang="ts">
  import { Readings } from '../../api/readings.svelte';
  import { Resource } from '../../api/resource.svelte';
  import { describe } from '../../api/tree';
  import type { Context } from '../../api/types';
  import { parent } from '../../format/paths';
  import OverrideDialog from './OverrideDialog.svelte';
  import { isOffered, LEVELS, NAMES, policyOf, slotsOf } from './priorities';
  import ReleaseDialog from './ReleaseDialog.svelte';

  let { context, name, close }: { context: Context; name: string; close: () => void } = $props();

  const id = $props.id();
  const readings = new Readings(() => [context.path]);
  const read = (name: string) => readings.get(context.path, name);
  const device = new Resource((signal) => describe(parent(context.path), signal));

  const policy = $derived(policyOf(device.value, context.path));
  const variable = $derived(context.variables.find((v) => v.name === 'value'));
  const slots = $derived(slotsOf(read));

  let chosen = $state<number>();
  /** The default is never the priority in control, which the controller may use to protect its equipment. */
  const level = $derived(chosen ?? policy.writePriority ?? 8);
</script>

{#if !readings.loading && (device.value ?? device.problem)}
  {#if name === 'release'}
    <ReleaseDialog {context} {level} value={slots.get(level)?.value} {close}>
      <div class="field">
        <label for={id}>Priority</label>
        <select {id} class="input" bind:value={() => level, (n) => (chosen = n)}>
          {#each LEVELS as n (n)}
            <option value={n} disabled={!isOffered(n, policy)}>
              {n}
              {NAMES.get(n)}
              {slots.has(n) ? `(holds ${slots.get(n)?.value})` : ''}
            </option>
          {/each}
        </select>
      </div>
    </ReleaseDialog>
  {:else if variable}
    <OverrideDialog {context} {variable} {read} {policy} {close} />
  {/if}
{/if}
