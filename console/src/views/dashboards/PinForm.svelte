<!-- The form of one pin of a plan: its symbol, what the values mean, and its controls. -->
<script lang="ts">
  import { caption } from '../../format/words';
  import { splitAddress } from '../../history/series';
  import Icon from '../../ui/Icon.svelte';
  import Addresses from './Addresses.svelte';
  import type { Pin } from './model';
  import { ROTATING, SYMBOLS, symbolOf } from './symbols';
  import type { Scope } from './pickers';

  let { root, scope, pin = $bindable() }: { root: string; scope: Scope; pin: Pin } = $props();

  const MAX_CONTROLS = 4;
  const id = $props.id();
  const symbol = $derived(symbolOf(pin));
  const words: string[] = $derived(symbol ? SYMBOLS[symbol] : []);
  const list = (text: string) => text.split(',').flatMap((value) => value.trim() || []);
</script>

<div class="stack" role="group" aria-label="Selected pin">
  <div class="columns">
    <div class="field">
      <label for={id}>Show as</label>
      <select {id} class="input" bind:value={pin.symbol}>
        <option value={undefined}>Value</option>
        {#each Object.keys(SYMBOLS) as name (name)}<option value={name}>{caption(name)}</option>{/each}
      </select>
    </div>
    <label class="field">
      <span>Label</span><input class="input" placeholder="That of the device" bind:value={pin.label} />
    </label>
    {#if ROTATING.includes(symbol)}
      <div class="field">
        <label for="{id}-rotate">Rotation</label>
        <select
          id="{id}-rotate"
          class="input"
          bind:value={() => pin.rotate ?? 0, (to) => (pin.rotate = to || undefined)}
        >
          {#each [0, 90, 180, 270] as angle (angle)}<option value={angle}>{angle}°</option>{/each}
        </select>
      </div>
    {/if}
  </div>
  {#if symbol === 'tank'}
    <div class="columns">
      <label class="field">
        <span>Empty at</span><input class="input" type="number" step="any" placeholder="0" bind:value={pin.min} />
      </label>
      <label class="field">
        <span>Full at</span><input class="input" type="number" step="any" placeholder="100" bind:value={pin.max} />
      </label>
    </div>
  {:else if symbol}
    <div class="columns">
      <label class="field">
        <span>{words[0]} above</span>
        <input
          class="input"
          type="number"
          step="any"
          min="0"
          placeholder="0"
          disabled={Boolean(pin.on?.length)}
          bind:value={pin.above}
        />
      </label>
      {#each ['on', 'off'] as const as key, i (key)}
        <label class="field">
          <span>Or values for {words[i]}</span>
          <input
            class="input"
            placeholder="Separated by commas"
            value={pin[key]?.join(', ') ?? ''}
            onchange={(event) => (pin[key] = list(event.currentTarget.value))}
          />
        </label>
      {/each}
    </div>
  {/if}
  {#each pin.controls ?? [] as control, i (control)}
    <div class="row wrapping" role="group" aria-label="Control {i + 1}">
      <span class="grow clip" title={control.target}>{caption(splitAddress(control.target)[1])}</span>
      <input class="input short" aria-label="Button text" placeholder="Button text" bind:value={control.label} />
      <input
        class="input short"
        aria-label="Value to write"
        placeholder="Value, or ask for it"
        bind:value={control.value}
      />
      <button
        type="button"
        class="button quiet icon"
        aria-label="Remove control"
        onclick={() => pin.controls?.splice(i, 1)}
      >
        <Icon name="close" />
      </button>
    </div>
  {/each}
  {#if (pin.controls?.length ?? 0) < MAX_CONTROLS}
    <div class="row wrapping">
      <span class="soft">Add a control:</span>
      <Addresses
        {root}
        {scope}
        chosen={[]}
        limit={1}
        offer="commands"
        onchoose={([target]) => target && (pin.controls = [...(pin.controls ?? []), { target }])}
      />
    </div>
  {/if}
</div>

<style>
  .short {
    width: 170px;
  }
</style>
