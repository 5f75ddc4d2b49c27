<script lang="ts" module>
  import type { Child } from '../../api/types';
  import { healthKey } from '../../format/order';
  import { title } from '../../format/paths';
  import type { Column, Sort } from '../../ui/sort.svelte';
  import { shortName, tagsOf, valuesKey, valueText } from './devices';
  import { folderOf, folderTitle, rootOf } from './folders';

  /** A column has at least `width` pixels, and gets a share of the rest if it `grows`. */
  type ListColumn = Column<Child> & { width: number; grows?: number };

  export const columnsOf = (siteOf: (device: Child) => string): ListColumn[] => [
    { title: 'Device', by: title, width: 150, grows: 5 },
    { title: 'Status', by: healthKey, width: 116 },
    { title: 'Site', by: siteOf, width: 90, grows: 3 },
    { title: 'Folder', by: (d) => folderOf(d) || undefined, width: 80, grows: 2 },
    { title: 'Address', by: (d) => d.device?.address, width: 110, grows: 3 },
    { title: 'Kind', by: (d) => d.kind, width: 76 },
    { title: 'Model', by: (d) => d.device?.model ?? d.device?.description, width: 90, grows: 3 },
    { title: 'Serial number', by: (d) => d.device?.serial_number, width: 110, grows: 2 },
    { title: 'Version', by: (d) => d.device?.software_version, width: 70, grows: 2 },
    { title: 'Tags', by: (d) => tagsOf(d).join() || undefined, width: 90, grows: 3 },
    { title: 'Key values', by: valuesKey, width: 260, grows: 1 },
  ];

  /** The columns in the order in which they get room. */
  const RANKS = 'Device,Status,Site,Address,Folder,Key values,Tags,Kind,Model,Version,Serial number'.split(',');
  const GAP = 12;
</script>

<script lang="ts">
  import Health from '../../context/Health.svelte';
  import UptimeBar from '../../device/UptimeBar.svelte';
  import { tagText } from '../../format/tags';
  import { quantity } from '../../format/values';
  import { caption } from '../../format/words';
  import { labelOf } from '../../state/labels.svelte';
  import { route } from '../../state/route.svelte';
  import { session } from '../../state/session.svelte';
  import { Held } from '../../ui/held.svelte';
  import SortHeaders from '../../ui/SortHeaders.svelte';
  import VirtualList from '../../ui/VirtualList.svelte';

  interface Props {
    items: Child[];
    columns: ListColumn[];
    sort: Sort;
    siteOf: (device: Child) => string;
    /** The paths of the selected devices. */
    checked: Set<string>;
  }
  let { items, columns, sort, siteOf, checked = $bindable() }: Props = $props();

  let pointed = $state(false);
  let width = $state(0);
  const narrow = $derived(width < 700);
  const selects = $derived(session.canAnywhere('operate'));
  const present = $derived(new Set(items.map((device) => device.path)));
  const count = $derived(checked.size && items.filter((device) => checked.has(device.path)).length);
  const explained = $derived(items.some((device) => device.device?.matches));

  /** A column that no listed device fills is left out, such as Model for websites. */
  const filled = $derived.by(() => {
    const isFilled = ({ title, by }: ListColumn) =>
      items.some((device) => (title === 'Site' ? device.via?.length : by?.(device) !== undefined));
    return columns.filter((column) => ['Device', 'Status', 'Key values'].includes(column.title) || isFilled(column));
  });
  const shown = $derived.by(() => {
    if (narrow) {
      const place = filled.find(({ title }) => ['Site', 'Folder'].includes(title))?.title ?? 'Site';
      return columns.filter(({ title }) => ['Device', 'Status', place, 'Address'].includes(title));
    }
    let room = width - 4 * GAP;
    const ranked = filled.toSorted((a, b) => RANKS.indexOf(a.title) - RANKS.indexOf(b.title));
    const fitting = ranked.filter((column) => (room -= column.width + GAP) >= 0);
    return filled.filter((column) => fitting.includes(column));
  });
  const has = $derived(new Set(shown.map((column) => column.title)));
  const tracks = $derived(
    narrow
      ? 'minmax(0, 1fr) 132px'
      : shown.map(({ width, grows }) => (grows ? `minmax(${width}px, ${grows}fr)` : `${width}px`)).join(' '),
  );

  const held = new Held(
    () => items,
    (device) => device.path,
    () => pointed,
  );
  // Another order applies at once, even while the pointer rests on the list.
  $effect.pre(() => {
    void [sort.column, sort.descending];
    pointed = false;
  });

  function flip({ path }: Child): boolean {
    checked = new Set(checked.has(path) ? [...checked].filter((other) => other !== path) : [...checked, path]);
    return true;
  }

  /** Where the search found its words, if that is not in the name. */
  function matchesOf({ path, device }: Child): string {
    const part = (at: string, value: string) => (at === path || labelOf(at) === value ? '' : ` on ${labelOf(at)}`);
    return device?.matches?.map((m) => `${caption(m.name)} ${m.value}${part(m.path, m.value)}`).join(', ') ?? '';
  }

  /** Long names often differ only in their last word, so that stays when the rest is clipped. */
  const split = (name: string) => /^(.{12,}?)([\s._-]?[^\s._-]{1,8})$/su.exec(name)?.slice(1) ?? [name, ''];
</script>

{#snippet clipped(text: string, hint = text)}
  {const [head, tail] = $derived(split(text))}
  <bdi class="ends" title={hint}><span class="clip">{head}</span><span>{tail}</span></bdi>
{/snippet}

{#snippet cell(text = '', hint = text)}
  <span role="gridcell" class={['clip number', text ? 'soft' : 'muted']} title={hint}><bdi>{text || '–'}</bdi></span>
{/snippet}

{#snippet keyValues({ path, kind, status, stale, device }: Child)}
  {const values = $derived(device?.values ?? [])}
  <!-- svelte-ignore a11y_interactive_supports_focus (it only formats its tooltip on demand) -->
  <span
    role="gridcell"
    class="values"
    onpointerenter={(e) => (e.currentTarget.title = values.map(valueText).join('\n'))}
  >
    {#if kind === 'http'}<UptimeBar {path} {status} />{/if}
    {#each values as { name, value, unit, quality }, i (i)}
      <span class={['value', { stale: quality !== 'good' }]}>
        <span class="muted">{shortName(name)}</span>
        {#if quality === 'good' || stale}
          <span class="number">{quantity(value, unit)}</span>
          {#if quality !== 'good'}<span class="unseen">last known</span>{/if}
        {:else}unknown{/if}
      </span>
    {:else}<span class="muted">–</span>{/each}
  </span>
{/snippet}

<div class={['view devices', { selects, narrow }]} style:--tracks={tracks} bind:clientWidth={width}>
  <div role="table" aria-label="Columns">
    <div class="grid-row head" role="row">
      {#if selects}
        <span role="columnheader" class="row check">
          <input
            type="checkbox"
            aria-label="Select all"
            checked={count === items.length}
            indeterminate={count > 0 && count < items.length}
            onchange={(e) => (checked = new Set(e.currentTarget.checked ? present : []))}
          />
        </span>
      {/if}
      <SortHeaders columns={shown} {sort} grid />
    </div>
  </div>
  <VirtualList
    items={held.rows}
    bind:pointed
    key={(device) => device.path}
    label="Devices"
    recycle
    height={narrow ? (explained ? 70 : 52) : explained ? 48 : 32}
    selected={(device) => checked.has(device.path)}
    onopen={({ path }) => route.go(route.to('tree', { path }))}
    onkey={(key, device) => selects && (key === 'x' || key === ' ') && flip(device)}
  >
    {#snippet row(one)}
      {#if present.has(one.path)}
        {const { address, model, description, serial_number: serial } = $derived(one.device ?? {})}
        {const version = $derived(one.device?.software_version)}
        {const matches = $derived(matchesOf(one))}
        <div class={['grid-row', { stale: one.stale }]}>
          {#if selects}
            <span role="gridcell" class="row check">
              <input
                type="checkbox"
                tabindex="-1"
                aria-label="Select {title(one)}"
                checked={checked.has(one.path)}
                onchange={() => flip(one)}
              />
            </span>
          {/if}
          <span role="gridcell" class="name">{@render clipped(title(one), `${title(one)}\n${one.path}`)}</span>
          <span role="gridcell" class="clip"><Health of={one} /></span>
          {#if has.has('Site')}<span role="gridcell" class="soft">{@render clipped(siteOf(one))}</span>{/if}
          {#if has.has('Folder')}{@render cell(folderTitle(rootOf(one.path), folderOf(one)))}{/if}
          {#if has.has('Address')}{@render cell(address)}{/if}
          {#if has.has('Kind')}{@render cell(one.kind)}{/if}
          {#if has.has('Model')}
            {const facts = $derived([
              model,
              serial && `Serial number ${serial}`,
              version && `Version ${version}`,
              description,
            ])}
            {@render cell(model ?? description, facts.filter(Boolean).join('\n'))}
          {/if}
          {#if has.has('Serial number')}{@render cell(serial)}{/if}
          {#if has.has('Version')}{@render cell(version)}{/if}
          {#if has.has('Tags')}{@render cell(tagsOf(one).map(tagText).join(', '))}{/if}
          {#if has.has('Key values')}{@render keyValues(one)}{/if}
          {#if matches}<span role="gridcell" class="match muted small clip" title={matches}>{matches}</span>{/if}
        </div>
      {:else}<div class="grid-row"><span role="gridcell" class="muted match">No longer listed</span></div>{/if}
    {/snippet}
  </VirtualList>
</div>

<style>
  .devices {
    --columns: var(--check,) var(--tracks);
    --first: 1;
  }
  .selects {
    --check: 16px;
    --first: 2;
  }
  .grid-row {
    align-content: center;
  }
  .narrow .check {
    grid-row: span 2;
  }
  .narrow .head {
    height: auto;
  }
  .name {
    font-weight: 500;
  }
  .ends {
    display: flex;
    width: fit-content;
    max-width: 100%;
  }
  .ends > span {
    white-space: pre;
  }
  /* A value that does not fit is left out whole: a clipped number would be a wrong one. */
  .values {
    display: flex;
    flex-wrap: wrap;
    gap: 0 12px;
    height: 1lh;
    overflow: hidden;
  }
  .value {
    position: relative;
    max-width: 100%;
    display: flex;
    gap: 4px;
    white-space: nowrap;
  }
  .value > .muted {
    overflow: hidden;
    text-overflow: ellipsis;
  }
  .match {
    grid-column: var(--first) / -1;
  }
</style>
