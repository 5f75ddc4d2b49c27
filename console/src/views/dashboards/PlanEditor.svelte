<!-- Uploads the picture of a plan, and places its pins: by dragging, or with the arrow keys. -->
<script lang="ts">
  import { Action } from '../../api/resource.svelte';
  import { caption } from '../../format/words';
  import { splitAddress } from '../../history/series';
  import VariableList from '../../history/VariableList.svelte';
  import Failure from '../../ui/Failure.svelte';
  import { clamp, resolve, stored, type Pin } from './model';
  import Picture from './Picture.svelte';
  import { encoded } from './plans';

  interface Props {
    root: string;
    path: string | undefined;
    image: string | undefined;
    pins: Pin[] | undefined;
  }
  let { root, path, image = $bindable(), pins = $bindable() }: Props = $props();

  const reading = new Action();

  function choose(addresses: string[]) {
    pins = addresses.map((address, i) => {
      const variable = stored(root, address);
      const place = { x: 20 + 20 * (i % 4), y: 20 + 20 * (Math.floor(i / 4) % 4) };
      return pins?.find((pin) => pin.variable === variable) ?? { variable, ...place };
    });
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
    accept="image/png,image/jpeg,image/webp"
    onchange={({ currentTarget: { files } }) =>
      reading.run(async () => files?.[0] && (image = await encoded(files[0])))}
  />
</label>
<Failure problem={reading.problem} />
{#if image || path}
  <div class="card">
    <Picture path={resolve(root, path ?? '/')} {image}>
      {#each pins ?? [] as pin, i (i)}
        <button
          type="button"
          class="button compact"
          title="Drag to place {pin.variable}"
          style:left="{pin.x}%"
          style:top="{pin.y}%"
          onpointerdown={(event) => event.currentTarget.setPointerCapture(event.pointerId)}
          onpointermove={(event) => drag(event, pin)}
          onkeydown={(event) => nudge(event, pin)}
        >
          {caption(splitAddress(pin.variable)[1])}
        </button>
      {/each}
    </Picture>
  </div>
  <div class="row">
    <VariableList
      chosen={pins?.map((pin) => resolve(root, pin.variable)) ?? []}
      limit={60}
      offer="values"
      {root}
      onchoose={choose}
    />
  </div>
{/if}

<style>
  .card {
    container-type: size;
    height: 300px;
  }
  button {
    position: absolute;
    cursor: move;
    touch-action: none;
    translate: -50% -50%;
  }
</style>
