<!-- A widget in its card. While the dashboard is edited, the card can be moved and resized. -->
<script lang="ts">
  import type { Component } from 'svelte';
  import { namesOf } from '../../history/names';
  import { paramsOf, type Period } from '../../history/period';
  import { confined } from '../../history/promql';
  import { splitAddress } from '../../history/series';
  import { useSites } from '../../state/overview.svelte';
  import { route } from '../../state/route.svelte';
  import Empty from '../../ui/Empty.svelte';
  import Icon from '../../ui/Icon.svelte';
  import Menu, { type MenuItem } from '../../ui/Menu.svelte';
  import { clamp, COLUMNS, isKnown, MAX_HEIGHT, resolve, sizeOf, TYPES, type Widget, type WidgetType } from './model';
  import { useBoard } from './values.svelte';
  import AlertsWidget from './widgets/AlertsWidget.svelte';
  import ChartWidget from './widgets/ChartWidget.svelte';
  import CommandWidget from './widgets/CommandWidget.svelte';
  import GaugeWidget from './widgets/GaugeWidget.svelte';
  import MapWidget from './widgets/MapWidget.svelte';
  import PlanWidget from './widgets/PlanWidget.svelte';
  import StatusWidget from './widgets/StatusWidget.svelte';
  import TableWidget from './widgets/TableWidget.svelte';
  import TextWidget from './widgets/TextWidget.svelte';
  import ValueWidget from './widgets/ValueWidget.svelte';

  interface Props {
    widget: Widget;
    period: Period;
    /** It begins a new line of the grid. */
    leading?: boolean;
    editing?: {
      items: MenuItem[];
      edit: () => void;
      resize: (width: number, height: number) => void;
      pick: (picked: boolean) => void;
      drop: () => void;
    };
  }
  let { widget, period, leading = false, editing }: Props = $props();

  const BODIES: Record<WidgetType, Component<{ widget: Widget; period: Period }>> = {
    value: ValueWidget,
    gauge: GaugeWidget,
    chart: ChartWidget,
    table: TableWidget,
    alerts: AlertsWidget,
    status: StatusWidget,
    map: MapWidget,
    plan: PlanWidget,
    text: TextWidget,
    command: CommandWidget,
  };
  const GAP = 12;

  const [board, sites] = [useBoard(), useSites()];
  const Body = $derived(isKnown(widget) ? BODIES[widget.type] : undefined);
  const [width, height] = $derived(sizeOf(widget));
  const addresses = $derived(widget.variables?.map((address) => resolve(board.root, address)) ?? []);
  const title = $derived.by(() => {
    const [path, name] = splitAddress(addresses[0] ?? '');
    if (widget.title) return widget.title;
    if (addresses.length === 1) return namesOf([{ path, __name__: name }], sites)[0];
    return widget.query ?? (Body ? TYPES[widget.type].label : 'Widget');
  });
  const explore = $derived(
    route.to('explore', {
      v: addresses.join(' '),
      q: widget.query && confined(widget.query, board.root),
      unit: widget.unit,
      shift: widget.compare,
      ...paramsOf(period),
    }),
  );

  let card: HTMLElement;
  let over = $state(false);
  let grabbed: { x: number; y: number; width: number; height: number; column: number; row: number } | undefined;

  function grab(event: PointerEvent & { currentTarget: HTMLElement }) {
    const box = card.getBoundingClientRect();
    const [column, row] = [(box.width + GAP) / width, (box.height + GAP) / height];
    grabbed = { x: event.clientX, y: event.clientY, width, height, column, row };
    event.currentTarget.setPointerCapture(event.pointerId);
  }

  function pull({ clientX, clientY }: PointerEvent) {
    if (!grabbed) return;
    const columns = clamp(grabbed.width + Math.round((clientX - grabbed.x) / grabbed.column), 1, COLUMNS);
    const rows = clamp(grabbed.height + Math.round((clientY - grabbed.y) / grabbed.row), 1, MAX_HEIGHT);
    if (columns !== width || rows !== height) editing?.resize(columns, rows);
  }
</script>

<section
  class={['card', { editing, over, leading, half: width <= 3 && ['value', 'gauge', 'command'].includes(widget.type) }]}
  aria-label={title}
  data-type={widget.type}
  style:--width={width}
  style:--height={height}
  bind:this={card}
  ondragover={(event) => editing && (event.preventDefault(), (over = true))}
  ondragleave={() => (over = false)}
  ondrop={(event) => editing && (event.preventDefault(), (over = false), editing.drop())}
>
  <div
    class="head row"
    role="presentation"
    draggable={Boolean(editing)}
    ondragstart={(event) => {
      event.dataTransfer?.setDragImage(card, event.offsetX, event.offsetY);
      editing?.pick(true);
    }}
    ondragend={() => editing?.pick(false)}
  >
    {#if editing}<span class="muted row wide-only"><Icon name="grip" size={14} /></span>{/if}
    <h2 class="grow clip" {title}>{title}</h2>
    {#if editing}
      {#if Body}<button class="button quiet icon" aria-label="Edit {title}" title="Edit" onclick={editing.edit}>
          <Icon name="edit" size={14} />
        </button>{/if}
      <Menu label="Actions for {title}" items={editing.items} />
    {:else if widget.type === 'chart' && !route.params.wall}
      <a class="button quiet icon" href={explore} aria-label="Open {title} in Explore" title="Open in Explore">
        <Icon name="open" size={14} />
      </a>
    {/if}
  </div>
  <div class="body" inert={Boolean(editing)}>
    <svelte:boundary onerror={(error) => reportError(error)}>
      {#if Body}<Body {widget} {period} />
      {:else}<Empty icon="info" title="This widget needs a newer version of banyan" />{/if}
      {#snippet failed(error)}<Empty
          icon="warning"
          title="This widget cannot be shown"
          text={String(error)}
        />{/snippet}
    </svelte:boundary>
  </div>
  {#if editing}
    <div
      class="corner wide-only"
      role="presentation"
      title="Drag to resize"
      onpointerdown={grab}
      onpointermove={pull}
      onlostpointercapture={() => (grabbed = undefined)}
    ></div>
  {/if}
</section>

<style>
  section {
    position: relative;
    grid-column: span var(--width);
    grid-row: span var(--height);
  }
  .leading {
    grid-column: 1 / span var(--width);
  }
  .head {
    flex: none;
    gap: 0;
    height: 38px;
    padding: 2px 6px 0 16px;
  }
  h2 {
    color: var(--text-2);
    font-size: 13px;
    font-weight: 500;
  }
  .body {
    position: relative;
    container-type: size;
    display: flex;
    flex: 1;
    flex-direction: column;
    min-height: 0;
  }
  /* A doubtful value hatches its whole card. */
  section:has(> .body > :global(div.stale)) {
    background-image: var(--hatch);
  }
  .body > :global(div.stale) {
    background-image: none !important;
  }
  .editing {
    border-color: var(--line-strong);
  }
  .editing .head {
    padding-left: 8px;
    cursor: grab;
  }
  .editing h2 {
    padding-left: 4px;
  }
  .over {
    outline: 2px solid var(--accent);
  }
  .corner {
    position: absolute;
    right: 0;
    bottom: 0;
    z-index: 4;
    width: 20px;
    height: 20px;
    cursor: nwse-resize;
    touch-action: none;
  }
  .corner::after {
    position: absolute;
    inset: 7px 5px 5px 7px;
    border: solid var(--text-3);
    border-width: 0 2px 2px 0;
    border-bottom-right-radius: 4px;
    content: '';
  }
  @media (max-width: 760px) {
    section,
    .leading {
      grid-column: span 2;
    }
    [data-type='plan'] {
      grid-row: span min(var(--height), 5);
    }
    [data-type='plan']:has(:global(.roomy)) {
      grid-row: span min(var(--height), 11);
    }
    .half {
      grid-column: span 1;
    }
  }
</style>
