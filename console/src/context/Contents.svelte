<script lang="ts">
  import type { Page } from '../api/types';
  import { byTitle, healthKey, timeKey } from '../format/order';
  import { base, title } from '../format/paths';
  import { route } from '../state/route.svelte';
  import Empty from '../ui/Empty.svelte';
  import Icon from '../ui/Icon.svelte';
  import { kindIcon } from '../ui/icons';
  import SortedTable from '../ui/SortedTable.svelte';
  import Time from '../ui/Time.svelte';
  import Health from './Health.svelte';

  let { path, page, link }: { path: string; page: Page; link: (path: string) => string } = $props();
</script>

{#if page.children.length === 0}
  <Empty
    icon="folder"
    title="Nothing here yet"
    text="Choose “Add below” in the menu at the top to put something into {base(path)}."
  />
{:else}
  <div class="scroll">
    <SortedTable
      rows={page.next ? page.children : page.children.toSorted(byTitle)}
      key={(r) => r.path}
      partial={Boolean(page.next)}
      columns={[
        { title: 'Name', by: title },
        { title: 'Status', by: healthKey },
        { title: 'Kind', by: (r) => r.kind, class: 'wide-only' },
        { title: 'Updated', by: (r) => timeKey(r.newest), class: 'right' },
      ]}
    >
      {#snippet children(child)}
        <tr class={['opens', { stale: child.stale }]} onclick={() => route.go(link(child.path))}>
          <td class="fill">
            <a class="row" href={link(child.path)}>
              <span class="muted row"><Icon name={kindIcon(child.kind)} /></span><span class="clip">
                {title(child)}
              </span>
            </a>
          </td>
          <td><Health of={child} /></td>
          <td class="muted wide-only">{child.kind}</td>
          <td class="right muted"><Time at={child.newest} /></td>
        </tr>
      {/snippet}
    </SortedTable>
    {#if page.next}<p class="pad muted">
        These are the first {page.children.length}. The Tree view lists all of them.
      </p>{/if}
  </div>
{/if}
