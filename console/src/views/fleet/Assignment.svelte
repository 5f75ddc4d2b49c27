<!-- One assignment with the state of each site, those that need attention first. -->
<script lang="ts">
  import { Readings } from '../../api/readings.svelte';
  import { Resource } from '../../api/resource.svelte';
  import { call } from '../../api/tree';
  import { stateKey } from '../../format/order';
  import type { Tone } from '../../format/tones';
  import TryOnPast from '../../forms/TryOnPast.svelte';
  import { labelOf } from '../../state/labels.svelte';
  import { openDialog, toast, toastFailure } from '../../state/overlays.svelte';
  import { useSites } from '../../state/overview.svelte';
  import { route } from '../../state/route.svelte';
  import Loaded from '../../ui/Loaded.svelte';
  import SortedTable from '../../ui/SortedTable.svelte';
  import Status from '../../ui/Status.svelte';
  import { allRows } from './pages';
  import PruneDialog from './PruneDialog.svelte';
  import Rollout from './Rollout.svelte';

  let { path }: { path: string } = $props();

  const nodes = useSites();
  const STATES: [string, Tone, string][] = [
    ['failed', 'error', 'Failed'],
    ['taken-back', 'error', 'Taken back'],
    ['drifted', 'warning', 'Drifted'],
    ['pending', 'notice', 'Pending'],
    ['offline', 'unknown', 'Offline'],
    ['not-managed', 'off', 'Not managed'],
    ['in-sync', 'normal', 'In sync'],
  ];
  const FIRST = 20;
  let all = $state(false);

  const sites = new Resource((signal) => allRows(`${path}:status`, 'sites', signal), 3000);
  const readings = new Readings(() =>
    ['sites', 'site_tags', 'enforce', 'enabled', 'problem', 'rollout'].map((n) => `${path}:${n}`),
  );
  const value = (name: string) => readings.get(path, name)?.value;
  const groups = $derived(
    STATES.map(([state, tone, text]) => ({
      state,
      tone,
      text,
      rows: sites.value?.filter((s) => s.state === state) ?? [],
    })),
  );
  const rows = $derived(groups.flatMap((group) => group.rows.map((site) => ({ site, ...group }))));
  const leftovers = $derived(rows.reduce((sum, { site }) => sum + Number(site.leftovers ?? 0), 0));
  const repairable = (state: string) => ['failed', 'drifted'].includes(state) && value('enabled') === true;

  const sync = (site?: string) =>
    call(`${path}:sync`, { texts: site ? { site } : {} }).then(() => toast('It is being applied again'), toastFailure);
</script>

<section aria-label={labelOf(path)}>
  <header class="row wrapping pad">
    <h2>{labelOf(path)}</h2>
    <span class="muted mono">{value('sites') ?? ''} {value('site_tags') ?? ''}</span>
    {#if value('enabled') === false}<Status word="disabled" text="Paused" />
    {:else if value('enforce')}<span class="muted">Drift is reverted</span>{/if}
    <span class="grow"></span>
    {#each groups.filter((g) => g.rows.length) as { state, tone, text, rows } (state)}
      <Status word={state} {tone} text="{rows.length} {text.toLowerCase()}" />
    {/each}
    {#if rows.some((row) => repairable(row.state))}<button class="button" onclick={() => sync()}>Sync all</button>{/if}
    {#if leftovers}
      <button class="button" onclick={() => openDialog(PruneDialog, { path })}>{leftovers} no longer assigned…</button>
    {/if}
    <TryOnPast {path} />
    <a class="button" href={route.panel({ context: path })}>Open</a>
  </header>
  {#if value('rollout')}<Rollout {path} />{/if}
  <Loaded from={sites}>
    {#if value('problem')}<p class="pad"><Status word="failed" /> {value('problem')}</p>
    {:else if rows.length === 0}<p class="pad muted">No site matches yet. A site must export its /system.</p>
    {:else}
      <SortedTable
        {rows}
        key={(r) => r.site.site}
        limit={all ? Infinity : FIRST}
        columns={[
          { title: 'Site', by: (r) => nodes.titleOf(r.site.node ?? '') || r.site.site },
          ...(value('rollout') ? [{ title: 'Ring', by: (r: (typeof rows)[number]) => r.site.ring }] : []),
          { title: 'State', by: (r) => stateKey(r.state, r.tone) },
          { title: 'Detail', by: (r) => r.site.detail },
          { title: 'Actions' },
        ]}
      >
        {#snippet children({ site, state, tone, text })}
          <tr>
            <th scope="row"><bdi>{nodes.titleOf(site.node ?? '')}</bdi> <span class="muted">{site.site}</span></th>
            {#if value('rollout')}<td>{site.ring}</td>{/if}
            <td><Status word={state} {tone} {text} /></td>
            <td class="detail">
              {#if site.differences}
                <details>
                  <summary>{site.detail}</summary>
                  <pre class="mono">{site.differences}</pre>
                </details>
              {:else}{site.detail}{/if}
            </td>
            <td>
              {#if repairable(state)}<button class="button compact" onclick={() => sync(site.site)}>Sync</button>{/if}
            </td>
          </tr>
        {/snippet}
      </SortedTable>
      {#if !all && rows.length > FIRST}
        <p class="pad"><button class="button" onclick={() => (all = true)}>Show all {rows.length} sites</button></p>
      {/if}
    {/if}
  </Loaded>
</section>

<style>
  section {
    padding-bottom: 16px;
  }
  header {
    gap: 12px;
  }
  .detail {
    width: 100%;
    white-space: normal;
  }
  pre {
    margin: 8px 0;
    white-space: pre-wrap;
  }
</style>
