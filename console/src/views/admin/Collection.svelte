<!-- The contexts of a folder as a live table. -->
<script lang="ts">
  import type { Snippet } from 'svelte';
  import { Problem } from '../../api/http';
  import { PagedContexts } from '../../api/paged.svelte';
  import { children as list, find, isTable } from '../../api/tree';
  import type { Child, Page, Table } from '../../api/types';
  import { readingKey, stateKey } from '../../format/order';
  import { base, title } from '../../format/paths';
  import { isNumeric } from '../../format/values';
  import { caption } from '../../format/words';
  import { route } from '../../state/route.svelte';
  import Empty from '../../ui/Empty.svelte';
  import Loaded from '../../ui/Loaded.svelte';
  import Pager from '../../ui/Pager.svelte';
  import SortedTable from '../../ui/SortedTable.svelte';
  import Status from '../../ui/Status.svelte';
  import Value from '../../ui/Value.svelte';
  import { isBuiltIn } from '../alerts/builtIn';
  import type { CollectionSpec } from './sections';

  /** With `kind`, contexts of that kind at any depth are listed instead of the folder's children. */
  let {
    spec,
    folder,
    kind,
    children: actions,
  }: { spec: CollectionSpec; folder: string; kind?: string; children?: Snippet } = $props();

  const CAPTIONS = new Map([
    ['lag', 'Round trip'],
    ['skew', 'Clock offset'],
    ['peer_release', 'Release'],
    ['bytes_per_day', 'Traffic a day'],
    ['when', 'Condition'],
  ]);
  /** A link keeps its last measurements while it is down. */
  const HEARTBEAT = ['lag', 'skew'];
  /** A sink's lag is not a round trip. */
  const ofSinks = $derived(spec.folder === '/sinks');

  const listing = new PagedContexts(async (query, signal): Promise<Page> => {
    const absent = (error: unknown) =>
      error instanceof Problem && error.kind === 'not-found' ? { children: [] } : Promise.reject(error);
    return (kind ? find({ ...query, path: folder, kind }, signal) : list(folder, query, signal)).catch(absent);
  }, 5000);
  /** An alert definition watches variables, a query or events. */
  function shown(path: string, name: string) {
    const instead = name === 'watch' && ['query', 'text', 'log'].find((other) => listing.get(path, other)?.value);
    return listing.get(path, instead || name);
  }
  /** The built-in alerts have a list of their own. */
  const isOwn = (child: Child) => !isBuiltIn(child, listing.get(child.path, 'builtin')?.value);
  /** The condition of an alert definition that has levels instead of an expression. */
  function levelsOf({ path }: Child): string {
    const value = (name: string) => listing.get(path, name)?.value ?? undefined;
    return ['warning', 'critical']
      .filter((level) => value(`${level}_at`) !== undefined)
      .map((level) => `${level} ${value('direction') ?? 'above'} ${value(`${level}_at`)}`)
      .join(', ');
  }
  const nameOf = (child: Child) => (child.label || child.kind !== 'alert' ? title(child) : caption(title(child)));
  const isBlank = (child: Child, name: string) => HEARTBEAT.includes(name) && !ofSinks && child.state !== 'up';
  const listed = (table: Table) =>
    table.rows
      .map((row) =>
        row
          .flatMap((cell, i) => (cell === true ? [table.columns[i]?.name] : cell === false ? [] : [cell]))
          .join(' ')
          .trim(),
      )
      .join(', ');
  const numeric = (name: string) =>
    listing.page.value?.children.some((c) => isNumeric(listing.get(c.path, name)?.type ?? ''));

  function keyOf(child: Child, name: string) {
    const reading = isBlank(child, name) ? undefined : shown(child.path, name);
    if (isTable(reading?.value)) return listed(reading.value);
    return name === 'state' || name === 'severity' ? stateKey(String(reading?.value ?? '')) : readingKey(reading);
  }
  const columns = $derived([
    { title: 'Name', by: nameOf },
    ...spec.columns.map((name) => ({
      title: (!ofSinks && CAPTIONS.get(name)) || caption(name),
      by: (child: Child) => keyOf(child, name),
      class: numeric(name) ? 'right' : undefined,
    })),
  ]);
</script>

<Loaded from={listing.page}>
  {#snippet children({ children: all, next })}
    {const rows = $derived(all.filter(isOwn))}
    {#if rows.length === 0 && !next && !listing.hasPrevious}
      <Empty icon={spec.icon} title="No {spec.noun.replace(/cy$/, 'cie')}s here" text={spec.empty} children={actions} />
    {:else}
      <div class="scroll">
        <SortedTable {rows} key={(r) => r.path} {...listing.table} {columns}>
          {#snippet children(child)}
            {const link = $derived(route.panel({ context: child.path }))}
            <tr
              class={['opens', { stale: child.stale, selected: child.path === route.params.context }]}
              onclick={() => route.go(link)}
            >
              <th scope="row">
                <a href={link}>{nameOf(child)}</a>
                <span class="muted also">
                  {kind
                    ? child.path.split('/')[2]
                    : spec.kinds?.length !== 1
                      ? child.kind
                      : spec.noun === 'user' && child.label
                        ? base(child.path)
                        : ''}
                </span>
                {#if child.kind === 'alert' && listing.get(child.path, 'warning')?.value}
                  <Status word="warning" text="Matches nothing" />
                {:else if child.kind === 'ldap' && listing.get(child.path, 'problem')?.value}
                  <Status word="warning" text="Failing" />
                {:else if ofSinks && Number(listing.get(child.path, 'set_aside')?.value) > 0}
                  <Status word="warning" text="Has refused records" />
                {:else if ofSinks && Number(listing.get(child.path, 'dropped')?.value) > 0}
                  <Status word="warning" text="Has lost data" />
                {/if}
              </th>
              {#each spec.columns as name, i (name)}
                {const reading = $derived(shown(child.path, name))}
                <td
                  class={{
                    right: numeric(name),
                    fill: i === spec.columns.length - 1,
                    stale: reading && reading.value !== null && reading.quality !== 'good',
                    mono: ['watch', 'when', 'formulas', 'paths', 'rules'].includes(name),
                  }}
                >
                  {#if reading && isTable(reading.value)}{listed(reading.value) || '–'}
                  {:else if isBlank(child, name)}–
                  {:else if name === 'when' && !reading?.value && levelsOf(child)}{levelsOf(child)}
                  {:else if reading}<Value {...reading} name={child.stale || name === 'severity' ? '' : name} />{/if}
                </td>
              {/each}
            </tr>
          {/snippet}
        </SortedTable>
        <Pager of={listing} />
      </div>
    {/if}
  {/snippet}
</Loaded>

<style>
  .also {
    margin-left: 4px;
    font-weight: 400;
  }
  .scroll :global(:is(th, td):not(:last-child)) {
    padding-right: 20px;
  }
</style>
