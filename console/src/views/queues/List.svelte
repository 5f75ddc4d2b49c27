<script lang="ts">
  import { Readings } from '../../api/readings.svelte';
  import { Resource } from '../../api/resource.svelte';
  import { find } from '../../api/tree';
  import type { Child } from '../../api/types';
  import { readingKey, stateKey } from '../../format/order';
  import { title } from '../../format/paths';
  import { route } from '../../state/route.svelte';
  import Empty from '../../ui/Empty.svelte';
  import Loaded from '../../ui/Loaded.svelte';
  import { Sort, type Column } from '../../ui/sort.svelte';
  import SortedTable from '../../ui/SortedTable.svelte';
  import Figure from './Figure.svelte';
  import { FIGURES } from './figures';

  const sort = new Sort();
  let pages = $state(['']);
  const page = new Resource((signal) => find({ kind: 'queue', limit: 100, after: pages.at(-1) }, signal), 10_000);
  const readings = new Readings(() => page.value?.children.map((c) => c.path) ?? []);

  const figure = (path: string, name: string) =>
    name === 'oldest_age' && !Number(readings.get(path, 'depth')?.value)
      ? undefined
      : readingKey(readings.get(path, name));
  const columns: Column<Child>[] = [
    { title: 'Queue', by: title },
    { title: 'State', by: (r) => stateKey(r.stale ? 'stale' : String(readings.get(r.path, 'state')?.value ?? '')) },
    ...FIGURES.map(([name, title]) => ({ title, by: (r: Child) => figure(r.path, name), class: 'right' })),
    { title: 'Path', by: (r) => r.path },
  ];
</script>

<Loaded from={page}>
  {#snippet children({ children: rows, next })}
    {#if rows.length === 0 && pages.length === 1}
      <Empty
        icon="queues"
        title="No queues"
        text="A queue stores messages until an application takes and acknowledges them, or pushes them to a URL."
      />
    {:else}
      <div class="scroll">
        <SortedTable {rows} key={(r) => r.path} partial={Boolean(next) || pages.length > 1} {sort} {columns}>
          {#snippet children(queue)}
            {const link = $derived(route.to('queues', { queue: queue.path }))}
            <tr class={['opens', { stale: queue.stale }]} onclick={() => route.go(link)}>
              <th scope="row"><a href={link}>{title(queue)}</a></th>
              <td><Figure {readings} path={queue.path} name="state" /></td>
              {#each FIGURES as [name] (name)}<td class="right">
                  <Figure {readings} path={queue.path} {name} />
                </td>{/each}
              <td class="fill muted">{queue.path}</td>
            </tr>
          {/snippet}
        </SortedTable>
        {#if next || pages.length > 1}
          <div class="row pad">
            <button class="button" disabled={pages.length === 1} onclick={() => pages.pop()}>Previous</button>
            <button class="button" disabled={!next} onclick={() => next && pages.push(next)}>Next</button>
          </div>
        {/if}
      </div>
    {/if}
  {/snippet}
</Loaded>
