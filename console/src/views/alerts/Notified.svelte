<!-- For each route: who was notified of an alert and when, or why not, and what comes next. -->
<script lang="ts">
  import { untrack } from 'svelte';
  import { api } from '../../api/http';
  import { Resource } from '../../api/resource.svelte';
  import type { AlertDelivery, AlertExplanation } from '../../api/types';
  import type { Tone } from '../../format/tones';
  import { capital, plural } from '../../format/words';
  import { alerts } from '../../state/alerts.svelte';
  import { labelOf } from '../../state/labels.svelte';
  import { useSites } from '../../state/overview.svelte';
  import { route } from '../../state/route.svelte';
  import Icon from '../../ui/Icon.svelte';
  import Loaded from '../../ui/Loaded.svelte';
  import Status from '../../ui/Status.svelte';
  import Time from '../../ui/Time.svelte';

  let { id, every = 10_000 }: { id: string; every?: number } = $props();

  const TONES: Record<string, Tone> = {
    notified: 'normal',
    failing: 'error',
    pending: 'notice',
    held: 'off',
    skipped: 'off',
    unmatched: 'off',
  };
  const STEPS: Record<string, string> = {
    raised: 'first notification',
    escalated: 'escalation',
    digest: 'summary',
    fallback: 'a copy',
  };

  const sites = useSites();
  // The alert is a new object after each change. Its ID is not, so the section stays in place.
  const shown = $derived(id);
  const current = $derived(alerts.byId.get(shown));
  const explanation = new Resource(
    (signal) => api('GET', '/alerts/{id}/explanation', { at: shown, signal }),
    untrack(() => every),
  );
  const unmatched = $derived(explanation.value?.routes.filter((r) => r.state === 'unmatched') ?? []);

  $effect(() => {
    void current;
    untrack(() => explanation.refresh());
  });
</script>

{#snippet link(path: string)}<a class="link" href={route.panel({ context: path })}>
    <bdi>{labelOf(path)}</bdi>
  </a>{/snippet}

{#snippet deliveries(list: AlertDelivery[])}
  {#each list as delivery, i (i)}
    {const [prefix = '', user] = $derived(/^to ([^\s:]+(?: \(on call for \S+\))?): /.exec(delivery.detail ?? '') ?? [])}
    <div class="line">
      <div class="grow wrap">
        {capital(delivery.event)} to {user ? `${user} through ` : ''}{@render link(delivery.channel)}{delivery.fallback
          ? ' as fallback'
          : ''}: {delivery.outcome}
        {#if delivery.detail && delivery.outcome !== 'delivered'}<p class="soft">
            {delivery.detail.slice(prefix.length)}
          </p>{/if}
      </div>
      <span class="muted small"><Time at={delivery.time} /></span>
    </div>
  {/each}
{/snippet}

{#snippet routes(list: AlertExplanation['routes'])}
  <ul class="stack">
    {#each list as routing (routing.route)}
      <li>
        <div class="line">
          <span class="grow wrap">
            <strong>{@render link(routing.route)}</strong>
            <span class="soft">at <bdi>{sites.titleOf(routing.node)}</bdi></span>
          </span>
          <Status word={routing.state} tone={TONES[routing.state] ?? 'unknown'} />
        </div>
        {#if routing.text}
          <p class="soft wrap">
            {capital(routing.text)}{#if routing.cause}:
              <a class="link" href={route.to('alerts', { alert: routing.cause })}>{routing.cause_message}</a>{/if}
          </p>
        {/if}
        {@render deliveries(routing.deliveries ?? [])}
        {#each routing.next ?? [] as step, i (i)}
          <div class="line soft">
            <span class="grow wrap">Next: {STEPS[step.event] ?? step.event} to {@render link(step.channel)}</span>
            <span class="muted small"><Time at={step.time} /></span>
          </div>
        {/each}
      </li>
    {/each}
  </ul>
{/snippet}

<section class="stack" aria-label="Notifications">
  <h3>Notifications</h3>
  <Loaded from={explanation}>
    {#snippet children(explained)}
      <p class="wrap">{explained.summary}</p>
      {#each explained.gaps ?? [] as gap (gap.text)}
        {#if gap.reason === 'not-visible'}<p class="hint">{gap.text}</p>{:else}
          <div class="notice" data-tone="unknown">
            <Icon name="offline" />
            <p>{gap.text}</p>
          </div>
        {/if}
      {/each}
      {#if unmatched.length < explained.routes.length}
        {@render routes(explained.routes.filter((r) => r.state !== 'unmatched'))}
      {/if}
      {#if explained.other_deliveries}
        <div><strong>Other notifications</strong>{@render deliveries(explained.other_deliveries)}</div>
      {/if}
      {#if unmatched.length}
        <details>
          <summary class="soft">
            {plural(unmatched.length, 'route')}
            {unmatched.length > 1 ? 'do' : 'does'} not take it
          </summary>
          {@render routes(unmatched)}
        </details>
      {/if}
    {/snippet}
  </Loaded>
</section>

<style>
  section {
    flex: none;
    padding-top: 16px;
    border-top: 1px solid var(--line);
  }
  .line {
    display: flex;
    align-items: baseline;
    gap: 12px;
  }
  .line > :last-child {
    flex: none;
  }
  summary {
    cursor: pointer;
  }
  details[open] summary {
    margin-bottom: 8px;
  }
</style>
