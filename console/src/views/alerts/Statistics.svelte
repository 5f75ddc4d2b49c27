<!-- How well the alerts are tuned, in the terms of ISA-18.2. -->
<script lang="ts">
  import { api } from '../../api/http';
  import { Resource } from '../../api/resource.svelte';
  import type { AlertStats } from '../../api/types';
  import { duration } from '../../format/time';

  import { labelOf } from '../../state/labels.svelte';
  import { useSites } from '../../state/overview.svelte';
  import Dialog from '../../ui/Dialog.svelte';
  import Loaded from '../../ui/Loaded.svelte';
  import SortedTable from '../../ui/SortedTable.svelte';
  import Coverage from './Coverage.svelte';

  let { path, close }: { path: string; close: () => void } = $props();

  const PERIODS = { '1h': '1 hour', '24h': '24 hours', '168h': '7 days' };
  const sites = useSites();
  let since = $state('24h');
  const stats = new Resource((signal) => api('GET', '/alert-stats', { query: { since, path }, signal }));

  const figures = (s: AlertStats) => ({
    Raised: s.raised,
    'Per hour': s.per_hour.toFixed(1),
    'Peak in 10 minutes': s.peak_per_10_minutes,
    Floods: s.floods.length,
    'Median time to acknowledge': s.acknowledged ? duration(s.acknowledge_median_seconds * 1000) : '–',
    'Active for over a day': s.stale.length,
  });
</script>

<Dialog help="form/alert-statistics" title="Alert statistics" wide {close}>
  <div>
    <div class="segments" role="group" aria-label="Period">
      {#each Object.entries(PERIODS) as [value, label] (value)}<button
          type="button"
          aria-pressed={since === value}
          onclick={() => (since = value)}
        >
          {label}
        </button>{/each}
    </div>
  </div>
  <Loaded from={stats}>
    {#snippet children(s)}
      <Coverage stats={s} />
      <dl class="columns">
        {#each Object.entries(figures(s)) as [name, value] (name)}<div>
            <dt class="muted">{name}</dt>
            <dd class="number">{value}</dd>
          </div>{/each}
      </dl>
      <div class="boxed">
        <SortedTable
          rows={s.top}
          empty="No alerts were raised"
          columns={[
            { title: 'Most frequent', by: (r) => labelOf(r.definition) },
            { title: 'Where', by: (r) => `${sites.title(sites.of(r.path))} ${labelOf(r.path)}` },
            { title: 'Raised', by: (r) => r.raised, class: 'right' },
          ]}
        >
          {#snippet children(source)}
            <tr>
              <td class="prose">
                {labelOf(source.definition)}
                {#if s.chattering.some((c) => c.definition === source.definition && c.path === source.path)}<span
                    class="badge"
                    data-tone="warning"
                  >
                    Chattering
                  </span>{/if}
              </td>
              <td class="soft prose">{sites.title(sites.of(source.path))} · {labelOf(source.path)}</td>
              <td class="right number">{source.raised}</td>
            </tr>
          {/snippet}
        </SortedTable>
      </div>
    {/snippet}
  </Loaded>
</Dialog>

<style>
  dd {
    font-size: 20px;
    font-weight: 600;
    line-height: 28px;
  }
</style>
