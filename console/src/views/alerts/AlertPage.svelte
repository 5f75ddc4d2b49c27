<!-- The page that a notification links to. Opening it changes nothing: mail scanners follow links. -->
<script lang="ts">
  import { untrack } from 'svelte';
  import { isAcknowledged, isDrill } from '../../api/alerts';
  import { api } from '../../api/http';
  import { Readings } from '../../api/readings.svelte';
  import { Action, Resource } from '../../api/resource.svelte';
  import Changes from '../../changes/Changes.svelte';
  import { toneOf } from '../../format/tones';
  import { capital } from '../../format/words';
  import { alerts } from '../../state/alerts.svelte';
  import { display } from '../../state/display.svelte';
  import { labelOf, shownLabel } from '../../state/labels.svelte';
  import { useSites } from '../../state/overview.svelte';
  import { route } from '../../state/route.svelte';
  import Failure from '../../ui/Failure.svelte';
  import Icon from '../../ui/Icon.svelte';
  import Loaded from '../../ui/Loaded.svelte';
  import Status from '../../ui/Status.svelte';
  import Time from '../../ui/Time.svelte';
  import Value from '../../ui/Value.svelte';
  import OfAlert from '../incidents/OfAlert.svelte';
  import { mayAct, perform, person, stateOf } from './actions';
  import Guidance from './Guidance.svelte';
  import Notified from './Notified.svelte';

  let { id }: { id: string } = $props();

  const sites = useSites();
  const detail = new Resource((signal) => api('GET', '/alerts/{id}', { at: id, signal }), 10_000);
  const listed = $derived(alerts.byId.get(id));
  const current = $derived(isDrill(id) && !detail.value?.closed ? detail.value?.alert : listed);
  // Until the open alerts have arrived, an open one would look closed.
  const alert = $derived(alerts.value && (current ?? detail.value?.alert));
  /** A later occurrence, which an old link must not acknowledge unseen. */
  const successor = $derived(
    !current &&
      alerts.value?.find(
        (a) =>
          a.definition === alert?.definition &&
          a.path === alert.path &&
          (a.variable ? a.variable === alert.variable : a.message === alert.message),
      ),
  );
  /** Another device may now be at the path of a removed one. */
  const variable = $derived(alert?.removed ? undefined : alert?.variable);
  const readings = new Readings(() => (alert && variable ? [`${alert.path}:${variable}`] : []));
  const reading = $derived(alert && variable ? readings.get(alert.path, variable) : undefined);
  const action = new Action();
  /** Folded at first, so that no Undo button competes with Acknowledge. */
  let showsChanges = $state(false);

  $effect(() => {
    void listed;
    untrack(() => detail.refresh());
  });
</script>

<article>
  <Loaded from={{ value: alert, problem: alerts.problem ?? (current ? undefined : detail.problem) }}>
    {#snippet children(alert)}
      <div class="scroll stack pad grow">
        <div class="row">
          <Status word={alert.severity} badge />
          <span class="badge">{stateOf(alert, !current)}</span>
        </div>
        <h2 class="wrap">{alert.message}</h2>
        {#if alert.unknown}
          <div class="notice" data-tone="unknown">
            <Icon name="offline" />
            <p>This is the last known state. {capital(alert.unknown_reason ?? '')}</p>
          </div>
        {/if}
        {#if !isDrill(id)}<OfAlert id={alert.id} {current} />{/if}
        <dl class="facts">
          <dt>Where</dt>
          <dd>
            {shownLabel(alert.path, alert.label) || labelOf(alert.path)} at {sites.titleOf(alert.node)}{alert.removed
              ? ' (removed)'
              : ''}
          </dd>
          {#if reading}
            <dt>Value now</dt>
            <dd class="row">
              <strong><Value {...reading} /></strong>
              {#if reading.quality !== 'good'}
                <Status word={reading.reason ?? reading.quality} tone={toneOf(reading.quality)} />
              {/if}
            </dd>
          {/if}
          <dt>Raised</dt>
          <dd><Time at={alert.since} /></dd>
          {#if alert.end_reason}<dt>Ended</dt>
            <dd>{capital(alert.end_reason)}</dd>{/if}
          <Guidance {alert} />
          {#each Object.entries(alert.labels ?? {}) as [name, value] (name)}<dt>{name}</dt>
            <dd>{value}</dd>{/each}
        </dl>
        {#if !display.active}<Notified id={alert.id} />{/if}
        {#if !display.active && !isDrill(id)}
          <details bind:open={showsChanges}>
            <summary>What changed in the day before</summary>
            {#if showsChanges}<Changes
                query={{ alert: id, limit: 3 }}
                empty="No related change or command is recorded."
              />{/if}
          </details>
        {/if}
        <a class="link" href={route.to('alerts', { alert: id })}>Timeline and other actions</a>
      </div>
      <footer class="stack tight" aria-live="polite">
        <Failure problem={action.problem} />
        {#if successor}
          <p>This occurrence is over, but the alert was raised again.</p>
          <a class="button primary" href={route.to('alert', { id: successor.id })}>Open the current one</a>
        {:else if alert.acknowledged}
          <p>Acknowledged by {person(alert.acknowledged_by)}, <Time at={alert.acknowledged_at} /></p>
        {:else if !current}
          <p>This alert is closed.</p>
        {:else if isAcknowledged(current)}
          <p>Acknowledged here. {alert.node} is told when it is reachable again.</p>
        {:else if mayAct(current)}
          <button
            class="button primary"
            disabled={action.busy}
            onclick={() => action.run(() => perform([current], { action: 'acknowledge' }).then(() => detail.refresh()))}
          >
            <Icon name="check" size={20} />Acknowledge
          </button>
        {:else}
          <p>You may view this alert. Acknowledging it needs the right to operate.</p>
        {/if}
      </footer>
    {/snippet}
  </Loaded>
</article>

<style>
  article {
    display: flex;
    flex-direction: column;
    width: 100%;
    max-width: 560px;
    margin: 0 auto;
    font-size: 15px;
    line-height: 22px;
  }
  h2 {
    font-size: 22px;
    line-height: 28px;
    letter-spacing: -0.01em;
  }
  footer {
    flex: none;
    padding: 16px;
    border-top: 1px solid var(--line);
    text-align: center;
  }
  footer .button {
    height: 52px;
    font-size: 17px;
  }
  @media (min-width: 761px) {
    .grow {
      flex: 0 1 auto;
      padding-top: 40px;
    }
  }
</style>
