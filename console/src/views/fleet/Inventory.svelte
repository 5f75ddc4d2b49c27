<script lang="ts">
  import { Resource } from '../../api/resource.svelte';
  import { stateKey, timeKey } from '../../format/order';
  import { join } from '../../format/paths';
  import { localDate } from '../../format/time';
  import { useSites } from '../../state/overview.svelte';
  import { route } from '../../state/route.svelte';
  import { session } from '../../state/session.svelte';
  import Loaded from '../../ui/Loaded.svelte';
  import SortedTable from '../../ui/SortedTable.svelte';
  import Status from '../../ui/Status.svelte';
  import Time from '../../ui/Time.svelte';
  import { allRows } from './pages';

  const SOON = 30 * 86_400_000;
  const SEARCHED = ['name', 'path', 'connection', 'status', 'version', 'platform', 'addresses', 'tags'];
  const nodes = new Resource(
    (signal) => allRows(`${session.tenant?.path ?? '/system'}:inventory`, 'nodes', signal),
    5000,
  );
  const sites = useSites();
  const titleOf = (node: Record<string, string>) => sites.titleOf(node.name ?? '');
  const contextOf = (node: Record<string, string>) =>
    node.unlinked_mount || (node.version ? join(node.path ?? '/', 'system') : node.path);
  let filter = $state('');

  const matches = (node: Record<string, string>) =>
    filter
      .toLowerCase()
      .split(/\s+/)
      .every((word) =>
        [titleOf(node), ...SEARCHED.map((name) => node[name])].some((text) => text?.toLowerCase().includes(word)),
      );
</script>

<Loaded from={nodes}>
  {#snippet children(all)}
    {const shown = $derived(all.filter(matches))}
    <div class="row pad">
      <input
        class="input"
        type="search"
        aria-label="Filter"
        placeholder="Name, version, address or tag"
        bind:value={filter}
      />
      <span class="muted count">{shown.length} of {all.length} nodes</span>
    </div>
    <div class="scroll">
      <SortedTable
        rows={shown}
        key={(r) => r.id || r.unlinked_mount}
        columns={[
          { title: 'Node', by: titleOf },
          { title: 'Health', by: (r) => stateKey(r.offline_since ? 'unreachable' : r.status || 'unknown') },
          { title: 'Version', by: (r) => r.version },
          { title: 'Platform', by: (r) => r.platform, class: 'wide-only' },
          { title: 'Addresses', by: (r) => r.addresses, class: 'wide-only' },
          { title: 'Certificate expires', by: (r) => timeKey(r.certificate_expires), class: 'wide-only' },
          { title: 'Managed', by: (r) => r.managed, class: 'wide-only' },
          { title: 'Tags', by: (r) => r.tags, class: 'wide-only' },
        ]}
      >
        {#snippet children(node)}
          {const expires = $derived(Date.parse(node.certificate_expires ?? ''))}
          <tr class={{ stale: node.offline_since }}>
            <th scope="row">
              <a title={node.name} href={route.panel({ context: contextOf(node) })}>
                <bdi>{titleOf(node)}</bdi>
              </a>
              <span class="muted">{node.connection === 'local' ? 'This node' : node.path}</span>
            </th>
            <td>
              {#if node.unlinked_mount}
                <Status word="unknown" text="Its link was removed" />
              {:else if node.offline_since}
                <Status word="unreachable" /> <span class="muted">for <Time at={node.offline_since} bare /></span>
              {:else}<Status
                  word={node.status || 'unknown'}
                  text={node.status === 'down' ? 'Something is down' : undefined}
                />{/if}
            </td>
            <td>{node.version || '–'}</td>
            <td class="wide-only">{node.platform || '–'}</td>
            <td class="wide-only mono">{node.addresses || '–'}</td>
            <td class="wide-only">
              {#if expires - Date.now() < SOON}<Status word="warning" text={localDate(expires)} />
              {:else}{expires ? localDate(expires) : '–'}{/if}
            </td>
            <td class="wide-only">{{ true: 'Yes', false: 'No' }[node.managed ?? ''] ?? '–'}</td>
            <td class="wide-only mono fill">{node.tags}</td>
          </tr>
        {/snippet}
      </SortedTable>
    </div>
  {/snippet}
</Loaded>

<style>
  .input {
    max-width: 320px;
  }
  .count {
    white-space: nowrap;
  }
</style>
