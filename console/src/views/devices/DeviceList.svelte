<script lang="ts" module>
  import type { Child } from '../../api/types';
  import { healthKey } from '../../format/order';
  import { title } from '../../format/paths';
  import type { Column, Sort } from '../../ui/sort.svelte';
  import { shortName, valuesKey, valueText } from './devices';

  export const columnsOf = (siteOf: (device: Child) => string): Column<Child>[] => [
    { title: 'Device', by: title },
    { title: 'Status', by: healthKey },
    { title: 'Site', by: siteOf },
    { title: 'Address', by: (d) => d.device?.address },
    { title: 'Kind', by: (d) => d.kind, class: 'roomy' },
    { title: 'Model', by: (d) => d.device?.model ?? d.device?.description, class: 'roomy' },
    { title: 'Serial number', by: (d) => d.device?.serial_number, class: 'spacious' },
    { title: 'Version', by: (d) => d.device?.software_version, class: 'roomy' },
    { title: 'Key values', by: valuesKey, class: 'values' },
  ];
</script>

<script lang="ts">
  import Health from '../../context/Health.svelte';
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
    columns: Column<Child>[];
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

<div class={['view devices', { selects, narrow, tight: width < 1100, wide: width >= 1400 }]} bind:clientWidth={width}>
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
      <SortHeaders {columns} {sort} grid />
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
        {const { address, model, description, serial_number: serial, values = [] } = $derived(one.device ?? {})}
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
          <span role="gridcell" class="soft">{@render clipped(siteOf(one))}</span>
          <span role="gridcell" class="soft clip number" title={address}>{address ?? '–'}</span>
          <span role="gridcell" class="soft clip roomy">{one.kind}</span>
          <span
            role="gridcell"
            class={['clip roomy', model ? 'soft' : 'muted']}
            title={[model, serial && `Serial number ${serial}`, version && `Version ${version}`, description]
              .filter(Boolean)
              .join('\n')}
          >
            <bdi>{model ?? description ?? '–'}</bdi>
          </span>
          <span role="gridcell" class="soft clip spacious" title={serial}><bdi>{serial ?? '–'}</bdi></span>
          <span role="gridcell" class="soft clip roomy" title={version}><bdi>{version ?? '–'}</bdi></span>
          <!-- svelte-ignore a11y_interactive_supports_focus (it only formats its tooltip on demand) -->
          <span
            role="gridcell"
            class="values"
            onpointerenter={(e) => (e.currentTarget.title = values.map(valueText).join('\n'))}
          >
            {#each values as value, i (i)}
              <span class={['value', { stale: value.quality !== 'good' }]}>
                <span class="muted">{shortName(value.name)}</span>
                {#if value.quality === 'good' || one.stale}
                  <span class="number">{quantity(value.value, value.unit)}</span>
                {:else}?{/if}
                {#if value.quality !== 'good'}<span class="unseen">{value.reason ?? value.quality}</span>{/if}
              </span>
            {:else}<span class="muted">–</span>{/each}
          </span>
          {#if matches}<span role="gridcell" class="match muted small clip" title={matches}>{matches}</span>{/if}
        </div>
      {:else}<div class="grid-row"><span role="gridcell" class="muted match">No longer listed</span></div>{/if}
    {/snippet}
  </VirtualList>
</div>

<style>
  .devices {
    --columns: var(--check,) minmax(0, 5fr) 116px minmax(0, 4.4fr) minmax(0, 3.4fr) 72px minmax(0, 3.2fr) var(--serial,)
      minmax(0, 2.4fr) 296px;
    --first: 1;
  }
  .selects {
    --check: 16px;
    --first: 2;
  }
  .wide {
    --serial: minmax(0, 3fr);
  }
  .tight {
    --columns: var(--check,) minmax(0, 5fr) 124px minmax(0, 3fr) minmax(0, 3.4fr) minmax(0, 4fr);
  }
  .narrow {
    --columns: var(--check,) minmax(0, 1fr) 132px;
  }
  .devices:not(.wide) :global(.spacious),
  .tight :global(.roomy),
  .narrow :global(.values) {
    display: none;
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
