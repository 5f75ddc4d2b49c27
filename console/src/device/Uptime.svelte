<!-- A device's uptime over a day, a month and a year, and its outages. -->
<script lang="ts">
  import type { Snippet } from 'svelte';
  import { Resource } from '../api/resource.svelte';
  import { age, duration, exact, MINUTE, SECOND } from '../format/time';
  import { plural } from '../format/words';
  import Warnings from '../history/Warnings.svelte';
  import Failure from '../ui/Failure.svelte';
  import Status from '../ui/Status.svelte';
  import { loadUptime, percentUp, type Uptime } from './uptime';

  interface Props {
    path: string;
    /** The state of the device. The figures follow a change of it. */
    status: string;
    /** Content to show between the figures and the outages. */
    children: Snippet;
  }
  let { path, status, children }: Props = $props();

  const PERIODS = [
    { title: '24 hours', days: 1 },
    { title: '30 days', days: 30 },
    { title: '365 days', days: 365 },
  ];
  const FIRST_OUTAGES = 5;

  const device = $derived(path);
  const uptimes = new Resource(async (signal) => {
    const all: Uptime[] = [];
    // One after the other, since a node runs few reports at a time.
    for (const { days } of PERIODS) all.push(await loadUptime(device, days, signal));
    return all;
  }, MINUTE);

  const latest = $derived(status);
  $effect(() => {
    void latest;
    const recorded = setTimeout(() => uptimes.refresh(), 2 * SECOND);
    return () => clearTimeout(recorded);
  });

  const year = $derived(uptimes.value?.at(-1));
  let unfolded = $state(false);

  function coverage({ period, observed }: Uptime): string {
    if (observed < period / 2) return `of only ${age(observed)} observed`;
    return period - observed < 10 * SECOND ? '' : `without ${duration(period - observed)} not observed`;
  }
</script>

{#if uptimes.problem}<Failure problem={uptimes.problem} />{/if}
<Warnings warnings={year?.missing ?? []} />
<ul aria-label="Uptime">
  {#each PERIODS as { title }, i (title)}
    {const uptime = $derived(uptimes.value?.[i])}
    <li class={['card', { stale: uptimes.problem || uptime?.missing.length }]}>
      <span class="soft small">Uptime, last {title}</span>
      {#if uptime?.observed}
        <p><strong class="number">{percentUp(uptime)} %</strong> <span class="small">{coverage(uptime)}</span></p>
        <span class="soft small">
          {uptime.count ? `${plural(uptime.count, 'outage')}, ${duration(uptime.down)} down` : 'No outage seen'}
        </span>
      {:else}
        <strong class="muted">{uptime ? 'Not observed' : '–'}</strong>
      {/if}
    </li>
  {/each}
</ul>
{@render children()}
{#if year?.outages.length}
  <section class="card">
    <header>
      <h3 class="grow">Outages</h3>
      {#if year.outages.length > FIRST_OUTAGES}
        <button class="button compact" aria-expanded={unfolded} onclick={() => (unfolded = !unfolded)}>
          {#if unfolded}Show fewer
          {:else if year.count > year.outages.length}Show the latest {year.outages.length} of {year.count}
          {:else}Show all {year.count}{/if}
        </button>
      {/if}
    </header>
    <table class="table" aria-label="Outages">
      <thead><tr><th>Began</th><th>Ended</th><th class="right">Down for</th></tr></thead>
      <tbody>
        {#each year.outages.slice(0, unfolded ? undefined : FIRST_OUTAGES) as { from, until, down }, i (i)}
          <tr>
            <td>{exact(from)}</td>
            <td>
              {#if until}{exact(until)}{:else}<Status word="down" text="No recovery seen" />{/if}
            </td>
            <td class="right number">{duration(down)}</td>
          </tr>
        {/each}
      </tbody>
    </table>
  </section>
{/if}

<style>
  ul {
    display: grid;
    grid-template-columns: repeat(auto-fit, minmax(min(160px, 100%), 1fr));
    gap: 8px;
  }
  li {
    min-height: 84px;
    padding: 10px 12px;
    border-radius: 8px;
  }
  strong {
    font-size: 20px;
    line-height: 30px;
  }
  h3 {
    color: var(--text);
    font-size: 13px;
  }
  td {
    white-space: normal;
  }
</style>
