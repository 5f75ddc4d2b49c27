<!-- Uploads the picture of a plan, and places its pins: by dragging, or with the arrow keys. -->
<script lang="ts">
  import { Action } from '../../api/resource.svelte';
  import { caption } from '../../format/words';
  import { splitAddress } from '../../history/series';
  import Failure from '../../ui/Failure.svelte';
  import Addresses from './Addresses.svelte';
  import Glyph from './Glyph.svelte';
  import { clamp, resolve, type Pin } from './model';
  import Picture from './Picture.svelte';
  import PinForm from './PinForm.svelte';
  import { encodedPlan } from './plans';
  import { symbolOf } from './symbols';
  import { fillPath, type Scope } from './pickers';

  interface Props {
    root: string;
    scope: Scope;
    path: string | undefined;
    image: string | undefined;
    pins: Pin[] | undefined;
  }
  let { root, scope, path, image = $bindable(), pins = $bindable() }: Props = $props();

  const reading = new Action();
  let selected = $state(0);

  /** Two pins may show the same variable, so each existing pin is reused at most once. */
  function choose(variables: string[]) {
    const before = [...(pins ?? [])];
    pins = variables.map((variable, i) => {
      const at = before.findIndex((pin) => pin.variable === variable);
      const place = { x: 20 + 20 * (i % 4), y: 20 + 20 * (Math.floor(i / 4) % 4) };
      return (at >= 0 && before.splice(at, 1)[0]) || { variable, ...place };
    });
    selected = variables.length - 1;
  }

  function place(pin: Pin, x: number, y: number) {
    [pin.x, pin.y] = [clamp(Math.round(x), 0, 100), clamp(Math.round(y), 0, 100)];
  }

  function drag(event: PointerEvent & { currentTarget: HTMLElement }, pin: Pin) {
    const box = event.currentTarget.parentElement?.getBoundingClientRect();
    if (!box || !event.currentTarget.hasPointerCapture(event.pointerId)) return;
    place(pin, (100 * (event.clientX - box.left)) / box.width, (100 * (event.clientY - box.top)) / box.height);
  }

  function nudge(event: KeyboardEvent, pin: Pin) {
    const [x, y] = { ArrowLeft: [-1, 0], ArrowRight: [1, 0], ArrowUp: [0, -1], ArrowDown: [0, 1] }[event.key] ?? [];
    if (x === undefined || y === undefined) return;
    event.preventDefault();
    place(pin, pin.x + x, pin.y + y);
  }
</script>

<label class="field">
  <span>Picture</span>
  <input
    type="file"
    accept="image/svg+xml,image/png,image/jpeg,image/webp"
    onchange={({ currentTarget: { files } }) =>
      reading.run(async () => files?.[0] && (image = await encodedPlan(files[0])))}
  />
</label>
<Failure problem={reading.problem} />
{#if image || path}
  <div class="card">
    <Picture path={resolve(root, fillPath(path ?? '/', scope))} {image}>
      {#each pins ?? [] as pin, i (i)}
        {const symbol = $derived(symbolOf(pin))}
        {const name = $derived(pin.label || caption(splitAddress(pin.variable)[1]))}
        <button
          type="button"
          class={['button compact', { symbol }]}
          aria-label={name}
          aria-pressed={i === selected}
          onfocus={() => (selected = i)}
          title="Drag to place {pin.variable}"
          style:left="{pin.x}%"
          style:top="{pin.y}%"
          onpointerdown={(event) => ((selected = i), event.currentTarget.setPointerCapture(event.pointerId))}
          onpointermove={(event) => drag(event, pin)}
          onkeydown={(event) => nudge(event, pin)}
        >
          {#if symbol}<Glyph
              {symbol}
              state={symbol === 'tank' ? 'level' : 'off'}
              rotate={pin.rotate}
            />{:else}{name}{/if}
        </button>
      {/each}
    </Picture>
  </div>
  <div class="row">
    <Addresses
      {scope}
      chosen={pins?.map((pin) => pin.variable) ?? []}
      limit={60}
      offer="values"
      {root}
      onchoose={choose}
    />
  </div>
  {#each pins ?? [] as pin, i (pin)}
    {#if i === selected}<PinForm {root} {scope} bind:pin={() => pin, () => {}} />{/if}
  {/each}
{/if}

<style>
  .card {
    container-type: size;
    height: 300px;
  }
  .symbol {
    height: auto;
    padding: 0;
    font-size: 8px;
  }
  [aria-pressed='true'] {
    outline: 2px solid var(--accent);
  }
  button {
    position: absolute;
    cursor: move;
    touch-action: none;
    translate: -50% -50%;
  }
</style>
