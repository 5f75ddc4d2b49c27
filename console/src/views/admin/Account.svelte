<script lang="ts">
  import { api } from '../../api/http';
  import { changing, Resource } from '../../api/resource.svelte';
  import { timeKey } from '../../format/order';
  import { toastFailure } from '../../state/overlays.svelte';
  import { preferences } from '../../state/preferences.svelte';
  import { capital } from '../../format/words';
  import Loaded from '../../ui/Loaded.svelte';
  import SortedTable from '../../ui/SortedTable.svelte';
  import Time from '../../ui/Time.svelte';
  import Credentials from '../signin/Credentials.svelte';

  const who = new Resource((signal) => api('GET', '/session', { signal }), 5000);
  const end = (id: string) => changing(api('DELETE', '/session', { query: { session: id } })).catch(toastFailure);
</script>

<Loaded from={who}>
  {#snippet children({ name, node, rules, sessions })}
    <div class="scroll stack pad">
      <dl class="facts">
        <dt>User</dt>
        <dd>{name} at {node}</dd>
        <dt>Rights</dt>
        <dd>
          {#each rules as rule, i (i)}<p class="mono">{rule}</p>{:else}None{/each}
        </dd>
        <Credentials />
        <dt>Theme</dt>
        <dd>
          <div class="segments" role="group" aria-label="Theme">
            {#each ['system', 'dark', 'light'] as const as theme (theme)}<button
                aria-pressed={preferences.theme === theme}
                onclick={() => (preferences.theme = theme)}
              >
                {capital(theme)}
              </button>{/each}
          </div>
        </dd>
      </dl>
      <h2>Your sessions</h2>
      <div class="boxed">
        <SortedTable
          rows={sessions.filter((s) => s.kind === 'session')}
          key={(r) => r.id}
          columns={[
            { title: 'From', by: (r) => r.from },
            { title: 'Signed in', by: (r) => timeKey(r.since) },
            { title: 'Last used', by: (r) => timeKey(r.used) },
            { title: 'Expires', by: (r) => timeKey(r.expires) },
            { title: 'Actions' },
          ]}
        >
          {#snippet children(one)}
            <tr>
              <td>{one.from?.replace(/:\d+$/, '')}</td><td><Time at={one.since} /></td><td>
                <Time at={one.used} />
              </td><td><Time at={one.expires} /></td>
              <td class="right">
                {#if one.current}<span class="muted">This browser</span>{:else}<button
                    class="button compact"
                    onclick={() => end(one.id)}
                  >
                    End
                  </button>{/if}
              </td>
            </tr>
          {/snippet}
        </SortedTable>
      </div>
    </div>
  {/snippet}
</Loaded>

<style>
  .facts {
    align-items: baseline;
    row-gap: 16px;
  }
  h2 {
    margin-top: 16px;
  }
  .boxed {
    flex: none;
    max-width: 760px;
  }
</style>
