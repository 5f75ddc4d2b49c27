<!-- A page of objects with their live values. A row opens its object in the side panel. -->
<script lang="ts">
  import { Readings } from '../../api/readings.svelte';
  import { route } from '../../state/route.svelte';
  import Failure from '../../ui/Failure.svelte';
  import { Held } from '../../ui/held.svelte';
  import { Sort, type Column } from '../../ui/sort.svelte';
  import SortHeaders from '../../ui/SortHeaders.svelte';
  import Cell from '../Cell.svelte';
  import Pager from '../Pager.svelte';
  import ObjectFact from './ObjectFact.svelte';
  import { isGood, type BacnetObject } from './objects';

  let { objects, first = $bindable(), empty }: { objects: BacnetObject[]; first: number; empty: string } = $props();

  const PAGE = 100;
  /** The other columns are known only for the page that is shown, so they cannot be sorted. */
  const SORTABLE: Column<BacnetObject>[] = [
    { title: 'Name', by: (object) => object.name },
    { title: 'Identifier', by: (object) => object.id, class: 'roomy' },
  ];

  let table: HTMLElement | undefined;
  let pointed = $state(false);
  const release = () => (pointed = false);

  const sort = new Sort(() => (first = 0));
  const page = new Held(
    () => sort.apply(objects, SORTABLE).slice(first, first + PAGE),
    (object) => object.path,
    () => pointed,
  );
  const readings = new Readings(() => page.rows.map((object) => object.path));
  const selected = $derived(route.params.context);

  /** Moves the focus to the panel, which would be a page of links away, and back when that closes. */
  function lendFocus(link: HTMLElement) {
    if (document.activeElement !== link) return;
    document.querySelector<HTMLElement>('main aside a')?.focus();
    return () => setTimeout(() => document.activeElement === document.body && link.focus());
  }

  function turnTo(row: number) {
    if (row === first) return;

    first = row;
    table?.scrollIntoView();
  }

  function step(event: KeyboardEvent & { currentTarget: HTMLElement }) {
    const row = event.currentTarget.closest('tr');
    const next = { ArrowDown: row?.nextElementSibling, ArrowUp: row?.previousElementSibling }[event.key];
    if (!next) return;

    event.preventDefault();
    next.querySelector('a')?.focus();
  }
</script>

<svelte:window oninput={release} onkeydown={release} onhashchange={release} />

{#if readings.problem}<div class="pad"><Failure problem={readings.problem} /></div>{/if}
<table class="table" aria-label="Objects" bind:this={table}>
  <thead>
    <tr>
      <SortHeaders columns={SORTABLE} {sort} />
      <th class="right">Value</th>
      <th class="roomy">Quality</th>
      <th class="roomy">Status</th>
      <th class="roomy">Overridden</th>
      <th class="roomy">Updates</th>
    </tr>
  </thead>
  <tbody onpointermove={(event) => (pointed = event.pointerType === 'mouse')} onpointerleave={release}>
    {#each page.rows as { path, name, id } (path)}
      {const read = (variable: string) => readings.get(path, variable)}
      {const stale = $derived(read('value') && !isGood(read('value')))}
      {const open = $derived(path === selected)}
      {const href = $derived(route.panel({ context: path }))}
      <tr class={['opens', { stale, selected: open }]} onclick={() => route.go(href)}>
        <th scope="row">
          <a {href} title={String(read('description')?.value ?? '')} onkeydown={step} {@attach open && lendFocus}>
            <bdi>{name}</bdi>
          </a>
          <div class="cramped small">
            <span class="muted">{id}</span>
            <ObjectFact fact="updates" {read} />
            {#if read('status')?.value !== 'ok'}<ObjectFact fact="status" {read} />{/if}
            {#if read('overridden')?.value}<ObjectFact fact="override" {read} />{/if}
          </div>
        </th>
        <td class="roomy muted">{id}</td>
        <td class="right value">
          <ObjectFact fact="value" {read} />
          <!-- A door's value is only its command: it can be locked and stand open. -->
          {#if read('door')?.value}<div class="small soft"><Cell reading={read('door')} /></div>{/if}
          {#if read('door_alarm')?.value && read('door_alarm')?.value !== 'normal'}
            <div class="small"><Cell reading={read('door_alarm')} tone="error" /></div>
          {/if}
          {#if stale}<div class="cramped small"><ObjectFact fact="quality" {read} /></div>{/if}
        </td>
        <td class="roomy"><ObjectFact fact="quality" {read} /></td>
        <td class="roomy text"><ObjectFact fact="status" {read} /></td>
        <td class="roomy text"><ObjectFact fact="override" {read} /></td>
        <td class="roomy"><ObjectFact fact="updates" {read} /></td>
      </tr>
    {:else}
      <tr><td class="muted" colspan="7">{empty}</td></tr>
    {/each}
  </tbody>
</table>
<Pager bind:first={() => first, turnTo} size={PAGE} total={objects.length} />

<style>
  .table :global(:is(th, td):not(:first-child, :last-child)) {
    padding-inline: 8px;
  }
  .table :is(tbody th, .text, .value) {
    white-space: normal;
  }
  tbody th {
    min-width: 140px;
    overflow-wrap: anywhere;
  }
  a {
    display: inline-block;
    min-width: 24px;
    padding-block: 2px;
    scroll-margin-top: 40px; /* clear of the sticky header */
  }
  .value {
    width: 104px;
    font-weight: 500;
  }
  .value .small {
    white-space: nowrap;
  }
  .cramped {
    display: none;
  }
  @container (max-width: 760px) {
    .table :global(.roomy) {
      display: none;
    }
    .table tr > .right.right {
      padding-right: 16px;
    }
    .cramped {
      display: flex;
      flex-wrap: wrap;
      gap: 2px 8px;
      padding-bottom: 6px;
      font-weight: 400;
    }
    .value .cramped {
      justify-content: flex-end;
    }
  }
</style>
