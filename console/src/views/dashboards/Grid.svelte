<!-- The widgets of a dashboard in twelve columns, in their order. A picker may repeat some of them in rows. -->
<script lang="ts">
  import Pager from '../../device/Pager.svelte';
  import type { Period } from '../../history/period';
  import { openDialog } from '../../state/overlays.svelte';
  import { useSites } from '../../state/overview.svelte';
  import { route } from '../../state/route.svelte';
  import type { MenuItem } from '../../ui/Menu.svelte';
  import Cell from './Cell.svelte';
  import { namesOfChoices, type Choices } from './choices.svelte';
  import type { Draft } from './draft.svelte';
  import type { Dashboard, Widget } from './model';
  import { Board, provideBoard } from './values.svelte';
  import { filled, rowsOf, type Choice, type Row } from './pickers';
  import WidgetDialog from './WidgetDialog.svelte';

  let { dashboard, draft, period, choices }: { dashboard: Dashboard; draft?: Draft; period: Period; choices: Choices } =
    $props();

  /** So many rows are repeated at a time, since each loads its own charts. */
  const PAGE = 12;
  const sites = useSites();
  const scope = $derived(choices.scope);
  const repeating = $derived(draft ? undefined : choices.picks.find((pick) => pick.every));
  const name = $derived(repeating?.picker.name);
  let first = $state(0);
  const pageText = $derived(JSON.stringify(repeating?.all.slice(first, first + PAGE) ?? []));

  /** The dashboard is reloaded all the time; its widgets start over only if they have changed. */
  const text = $derived(JSON.stringify(dashboard.widgets));
  const cells = $derived(draft?.cells ?? (JSON.parse(text) as Widget[]).map((widget, key) => ({ key, widget })));
  const rows = $derived.by(() => {
    const widgets = cells.map((cell) => cell.widget);
    const all: Row[] = name
      ? rowsOf(widgets, name, JSON.parse(pageText) as Choice[])
      : [{ widgets: [...cells.keys()] }];
    return all.map(({ choice, widgets: indexes }) => {
      const own = name && choice ? new Map([...scope, [name, choice]]) : scope;
      const shown = indexes
        .flatMap((i) => cells[i] ?? [])
        .map((cell) => ({ ...cell, filled: filled(cell.widget, own) }));
      return { id: `${indexes[0]} ${choice?.path}`, choice, shown };
    });
  });
  const root = $derived(dashboard.root);
  const headings = $derived(namesOfChoices(repeating?.all ?? [], root, sites));
  provideBoard(
    new Board(
      () => root,
      () => rows.flatMap((row) => row.shown.map((cell) => cell.filled)),
    ),
  );
  let picked = -1;

  function editing(draft: Draft, { key, widget }: (typeof cells)[number], at: number) {
    const items: MenuItem[] = [
      { label: 'Move earlier', icon: 'left', run: () => draft.move(at, at - 1) },
      { label: 'Move later', icon: 'right', run: () => draft.move(at, at + 1) },
      { label: 'Duplicate', icon: 'copy', run: () => draft.add(widget, at + 1) },
      { label: 'Remove', icon: 'remove', run: () => draft.remove(at) },
    ];
    return {
      items,
      edit: () =>
        openDialog(WidgetDialog, { dashboard, scope, widget, onapply: (changed) => draft.replace(key, changed) }),
      resize: (width: number, height: number) => draft.replace(key, { ...widget, width, height }),
      pick: (on: boolean) => (picked = on ? at : -1),
      drop: () => draft.move(picked, at),
    };
  }
</script>

<div class={['grid', { wall: route.params.wall }]}>
  {#each rows as { id, choice, shown }, i (id)}
    {#if choice}<h2 class="clip"><bdi>{headings.get(choice.path)}</bdi></h2>{/if}
    {#each shown as cell, at (cell.key)}
      <Cell widget={cell.filled} {period} editing={draft && editing(draft, cell, at)} leading={i > 0 && at === 0} />
    {/each}
  {/each}
</div>
{#if rows.some((row) => row.choice) || first}<Pager bind:first size={PAGE} total={repeating?.all.length ?? 0} />{/if}

<style>
  .grid {
    display: grid;
    flex: 1;
    grid-auto-rows: 41px;
    grid-template-columns: repeat(12, minmax(0, 1fr));
    gap: 12px;
    min-height: 0;
    overflow: auto;
    padding: 12px;
  }
  h2 {
    grid-column: 1 / -1;
    align-self: end;
    padding-left: 4px;
  }
  /* Nobody scrolls a wall display, so the rows share its height. */
  .wall {
    grid-auto-rows: minmax(24px, 1fr);
  }
  @media (max-width: 760px) {
    .grid {
      grid-auto-rows: 44px;
      grid-template-columns: repeat(2, minmax(0, 1fr));
      gap: 8px;
      padding: 8px;
    }
    /* Filling holes would move a widget into the row of another device. */
    .grid:not(:has(> h2)) {
      grid-auto-flow: dense;
    }
  }
</style>
