<!-- What is wrong with a device, the worst first. -->
<script lang="ts">
  import { isAcknowledged, isParked } from '../api/alerts';
  import { toneOf } from '../format/tones';
  import { caption, plural } from '../format/words';
  import { alerts } from '../state/alerts.svelte';
  import { route } from '../state/route.svelte';
  import Status from '../ui/Status.svelte';
  import Time from '../ui/Time.svelte';
  import { acknowledge, mayAct } from '../views/alerts/actions';
  import Adjust from '../views/checks/Adjust.svelte';
  import { amount, nameOf } from '../views/checks/checks';
  import { isFailing, type Faults } from './faults.svelte';

  let { faults }: { faults: Faults } = $props();

  const SHOWN = 5;
  /** Failing checks without an alert: it may still wait for its delay, or be hidden from this user. */
  const silent = $derived(
    faults.checks?.filter((c) => isFailing(c) && !faults.alertsAt(c.path, c.variable).length) ?? [],
  );
  const unknown = $derived(faults.checks?.filter((c) => c.state === 'unknown').length ?? 0);
  const more = $derived(Math.max(0, faults.alerts.length - SHOWN));
</script>

{#if faults.alerts.length + silent.length + unknown || alerts.problem}
  <ul class="card" aria-label="Problems">
    {#each faults.alerts.slice(0, SHOWN) as alert (alert.id)}
      <li class={{ stale: alert.unknown }} data-tone={toneOf(alert.severity)}>
        <Status word={alert.severity} />
        <a class="grow" href={route.panel({ alert: alert.id })}><bdi>{alert.message}</bdi></a>
        {#if alert.unknown}<span class="soft">Last known</span>{/if}
        {#if isParked(alert)}<span class="badge">{caption(alert.suppressed ?? 'shelved')}</span>{/if}
        <span class="soft"><Time at={alert.since} bare /></span>
        {#if isAcknowledged(alert)}
          <span class="soft">{alert.acknowledged ? 'Acknowledged' : 'Acknowledge pending'}</span>
        {:else if mayAct(alert)}
          <button class="button compact" onclick={() => acknowledge([alert])}>Acknowledge</button>
        {/if}
        <Adjust {alert} compact />
      </li>
    {/each}
    {#if more}<li><a class="link" href={route.with({ tab: 'alerts' })}>{plural(more, 'more alert')}</a></li>{/if}
    {#each silent.slice(0, SHOWN) as check (check.key)}
      <li data-tone={toneOf(check.state)}>
        <Status word={check.state} />
        <a class="grow" href={route.with({ tab: 'checks' })}>
          {nameOf(check)}: <bdi>{check.label}</bdi>, {amount(check.value, check.unit)}
        </a>
        {#if !check.alert}<span class="soft">No alert yet</span>{/if}
      </li>
    {/each}
    {#if silent.length > SHOWN}
      <li><a class="link" href={route.with({ tab: 'checks' })}>{plural(silent.length - SHOWN, 'more check')}</a></li>
    {/if}
    {#if unknown}
      <li>
        <Status word="unknown" />
        <a class="grow" href={route.with({ tab: 'checks' })}>{plural(unknown, 'check')} without a current value</a>
      </li>
    {/if}
    {#if alerts.problem}<li><Status word="unknown" />The alerts may be out of date: {alerts.problem.message}</li>{/if}
  </ul>
{/if}

<style>
  ul {
    flex: none;
  }
  li {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    gap: 4px 12px;
    min-height: 38px;
    padding: 6px 12px;
    background-color: var(--tone-soft);
  }
  li + li {
    border-top: 1px solid var(--line);
  }
  li > :global(.status) {
    width: 76px;
    font-weight: 600;
  }
  .grow {
    flex-basis: 200px;
    padding-block: 2px;
    overflow-wrap: anywhere;
  }
  a:hover {
    text-decoration: underline;
  }
</style>
