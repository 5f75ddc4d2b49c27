<script lang="ts">
  import { Resource } from '../../../api/resource.svelte';
  import { ask, records } from '../../../api/tree';
  import { csv, download } from '../../../format/download';
  import { join } from '../../../format/paths';
  import { DAY } from '../../../format/time';
  import { capital } from '../../../format/words';
  import { useSites } from '../../../state/overview.svelte';
  import { session } from '../../../state/session.svelte';
  import Empty from '../../../ui/Empty.svelte';
  import Icon from '../../../ui/Icon.svelte';
  import Loaded from '../../../ui/Loaded.svelte';
  import Time from '../../../ui/Time.svelte';
  import TunnelTable from './TunnelTable.svelte';

  const PERIODS = { 1: 'Last day', 30: 'Last 30 days', 365: 'Last year', all: 'All that is kept' };
  const COLUMNS = ['id', 'user', 'device', 'port', 'reason', 'began', 'ended', 'sent', 'received', 'cause'];
  const sites = useSites();
  const pathLabel = $derived(session.tenant ? 'Path of a site' : 'Path of a site or tenant');
  let path = $state('');
  let days = $state('30');

  /** The records of all pages, oldest first. */
  const found = new Resource(async (signal) => {
    const texts: Record<string, string> = { path: join(path) };
    if (days !== 'all') texts.since = new Date(Date.now() - Number(days) * DAY).toISOString();
    const keeper = session.tenant ? `${session.tenant.path}/users` : '/system';
    const rows = [];
    do {
      const { tunnels, next } = await ask(`${keeper}:tunnel_records`, texts, signal);
      rows.push(...records(tunnels));
      texts.after = String(next ?? '');
    } while (texts.after);
    return rows;
  });

  function save() {
    const lines = found.value?.map((row) => COLUMNS.map((column) => row[column] ?? '')) ?? [];
    download('tunnels.csv', csv([COLUMNS, ...lines]));
  }
</script>

<div class="bar">
  <input
    class="input"
    type="search"
    list="tunnel-sites"
    aria-label={pathLabel}
    placeholder={pathLabel}
    value={path}
    onchange={(event) => (path = event.currentTarget.value.trim())}
  />
  <datalist id="tunnel-sites">
    {#each sites.remote as site (site)}<option value={site.path}>{sites.title(site)}</option>{/each}
  </datalist>
  <select class="input fit" aria-label="Period" bind:value={days}>
    {#each Object.entries(PERIODS) as [value, label] (value)}<option {value}>{label}</option>{/each}
  </select>
  <span class="grow"></span>
  <button class="button" disabled={!found.value?.length} onclick={save}><Icon name="download" />Download CSV</button>
</div>
<Loaded from={found}>
  {#snippet children(rows)}
    {#if rows.length === 0}
      <Empty icon="tunnel" title="No records" text="No tunnel to a device below this path began in this period." />
    {:else}
      <TunnelTable rows={rows.toReversed()} label="Tunnel records" last="Ended">
        {#snippet ending(row)}
          {#if row.ended}<Time at={row.ended} />{/if}
          <div class="muted">{capital(row.cause ?? '')}</div>
        {/snippet}
      </TunnelTable>
    {/if}
  {/snippet}
</Loaded>

<style>
  input {
    max-width: 320px;
  }
</style>
