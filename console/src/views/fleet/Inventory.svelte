<script lang="ts">
  import { Resource } from '../../api/resource.svelte';
  import { join } from '../../format/paths';
  import { route } from '../../state/route.svelte';
  import Loaded from '../../ui/Loaded.svelte';
  import Status from '../../ui/Status.svelte';
  import Time from '../../ui/Time.svelte';
  import { allRows } from './pages';

  const SOON = 30 * 86_400_000;
  const SEARCHED = ['name', 'path', 'connection', 'status', 'version', 'platform', 'addresses', 'tags'];
  const nodes = new Resource((signal) => allRows('/system:inventory', 'nodes', signal), 5000);
  let filter = $state('');

  const matches = (node: Record<string, string>) =>
    filter
      .toLowerCase()
      .split(/\s+/)
      .every((word) => SEARCHED.some((name) => node[name]?.toLowerCase().includes(word)));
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
      <table class="table">
        <thead>
          <tr>
            <th>Node</th><th>Health</th><th>Version</th>
            {#each ['Platform', 'Addresses', 'Certificate expires', 'Managed', 'Tags'] as title (title)}
              <th class="wide-only">{title}</th>
            {/each}
          </tr>
        </thead>
        <tbody>
          {#each shown as node (node.id)}
            {const expires = $derived(node.certificate_expires ?? '')}
            <tr class={{ stale: node.offline_since }}>
              <th scope="row">
                <a href={route.panel({ context: node.version ? join(node.path ?? '/', 'system') : node.path })}>
                  {node.name}
                </a>
                <span class="muted">{node.connection === 'local' ? 'This node' : node.path}</span>
              </th>
              <td>
                {#if node.offline_since}
                  <Status word="unreachable" /> <span class="muted">for <Time at={node.offline_since} bare /></span>
                {:else}<Status word={node.status || 'unknown'} />{/if}
              </td>
              <td>{node.version || '–'}</td>
              <td class="wide-only">{node.platform || '–'}</td>
              <td class="wide-only mono">{node.addresses || '–'}</td>
              <td class="wide-only">
                {#if Date.parse(expires) - Date.now() < SOON}<Status word="warning" text={expires.slice(0, 10)} />
                {:else}{expires.slice(0, 10) || '–'}{/if}
              </td>
              <td class="wide-only">{{ true: 'Yes', false: 'No' }[node.managed ?? ''] ?? '–'}</td>
              <td class="wide-only mono fill">{node.tags}</td>
            </tr>
          {/each}
        </tbody>
      </table>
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
