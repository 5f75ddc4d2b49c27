<!-- An incident's alerts, and the incidents that were merged into it. -->
<script lang="ts">
  import type { Incident, IncidentAlert } from '../../api/types';
  import { toneOf } from '../../format/tones';
  import { shownLabel } from '../../state/labels.svelte';
  import { openDialog } from '../../state/overlays.svelte';
  import { useSites } from '../../state/overview.svelte';
  import { route } from '../../state/route.svelte';
  import Confirm from '../../ui/Confirm.svelte';
  import Status from '../../ui/Status.svelte';
  import Time from '../../ui/Time.svelte';
  import { perform } from './actions';
  import State from './State.svelte';

  let { incident, alerts, included }: { incident: Incident; alerts: IncidentAlert[]; included: Incident[] } = $props();

  const sites = useSites();
  const ended = (alert: IncidentAlert) => alert.state === 'cleared' || alert.state === 'withdrawn';
  let limit = $state(5);
  /** A truncated list begins with the alerts that have not ended. */
  const shown = $derived(
    alerts.length > limit ? alerts.toSorted((a, b) => Number(ended(a)) - Number(ended(b))).slice(0, limit) : alerts,
  );

  function separate(id: string, other: Incident) {
    openDialog(Confirm, {
      title: 'Separate the incidents',
      text: `“${other.title}” is listed on its own again, with its alerts and its timeline.`,
      submit: 'Separate',
      run: () => perform(id, { action: 'unmerge', value: other.id }),
    });
  }
</script>

<section class="card" aria-labelledby="incident-alerts">
  <header>
    <h2 id="incident-alerts" class="grow">Alerts</h2>
    {#if alerts.length}<span class="muted number">{alerts.filter(ended).length} of {alerts.length} ended</span>{/if}
  </header>
  <ul>
    {#each shown as alert, i (i)}
      <li>
        <a class={['item', { stale: alert.state === 'unknown' }]} href={route.panel({ alert: alert.id })}>
          <span class="wrap">{alert.message}</span>
          {#if alert.state === 'active'}<Status word={alert.severity} />
          {:else}<Status word={alert.state} tone={ended(alert) ? 'normal' : toneOf(alert.state)} />{/if}
          <span class="hint clip">
            <bdi>{shownLabel(alert.path, alert.label) || alert.path}</bdi> at {sites.titleOf(alert.node)}
          </span>
          <span class="hint">{alert.ended_at ? 'Ended' : 'Raised'} <Time at={alert.ended_at || alert.since} /></span>
        </a>
      </li>
    {:else}<li class="item muted">None yet. Add one from its panel.</li>{/each}
    {#if alerts.length > limit}
      <li><button class="item link" onclick={() => (limit = Infinity)}>Show all {alerts.length}</button></li>
    {/if}
  </ul>
</section>
{#if included.length}
  <section class="card" aria-labelledby="included">
    <header><h2 id="included">Included incidents</h2></header>
    <ul>
      {#each included as other (other.id)}
        <li class={['item', { stale: other.unknown }]}>
          <div class="stack tight">
            <a class="link wrap" href={route.to('incident', { id: other.id })}>{other.title}</a>
            <span class="row wrapping hint"><State incident={other} />{sites.titleOf(other.node)}</span>
          </div>
          {#if incident.may_act && incident.includes?.includes(other.id)}
            <button class="button compact" onclick={() => separate(incident.id, other)}>Separate…</button>
          {/if}
        </li>
      {/each}
    </ul>
  </section>
{/if}

<style>
  li + li {
    border-top: 1px solid var(--line);
  }
  .item {
    display: grid;
    grid-template-columns: minmax(0, 1fr) auto;
    align-items: start;
    gap: 2px 12px;
    padding: 10px 16px;
  }
  .item > :global(:nth-child(even)) {
    justify-self: end;
  }
  a.item:hover {
    background-color: var(--hover);
  }
</style>
