<!-- Who is on call for one rota now. An answer that may be old is shown as unknown. -->
<script lang="ts">
  import type { Readings } from '../../api/readings.svelte';
  import type { Child } from '../../api/types';
  import { title } from '../../format/paths';
  import { SECOND } from '../../format/time';
  import { clock } from '../../state/clock.svelte';
  import { useSites } from '../../state/overview.svelte';
  import { route } from '../../state/route.svelte';
  import Status from '../../ui/Status.svelte';
  import { dayAndTime } from './schedule';

  /** How long a handover may take to arrive. A dead link takes longer to show. */
  const HANDOVER_LAG = 5 * SECOND;

  let { rota, readings, chosen }: { rota: Child; readings: Readings; chosen: boolean } = $props();

  const sites = useSites();
  const text = (name: string) => String(readings.get(rota.path, name)?.value ?? '');
  const overdue = $derived(clock.now - Date.parse(text('until')) > HANDOVER_LAG);
  const stale = $derived(!readings.loading && (overdue || readings.get(rota.path, 'on_call')?.quality !== 'good'));
</script>

<a class={['card wrap', { stale }]} href={route.with({ rota: rota.path })} aria-current={chosen}>
  <span class="row">
    <bdi class="grow clip">{title(rota)}</bdi><bdi class="hint clip">{sites.title(sites.of(rota.path))}</bdi>
  </span>
  {#if readings.loading}
    <strong class="muted">…</strong>
  {:else if stale}
    <strong><Status word="unknown" tone="unknown" /></strong>
    <span class="hint">No current answer from its node. Last known: {text('on_call') || 'nobody'}.</span>
  {:else}
    {#if text('on_call')}
      <strong>{text('on_call')}</strong>
    {:else}
      <strong><Status word="nobody" tone="critical" text="Nobody on call" /></strong>
      <span class="hint">{text('problem')}</span>
    {/if}
    {#if text('until')}<span class="hint">Until {dayAndTime(text('until'))}, then {text('next') || 'nobody'}</span>{/if}
    {#if text('on_call') && text('next_gap')}<Status
        word="gap"
        tone="warning"
        text="Gap from {dayAndTime(text('next_gap'))}"
      />{/if}
  {/if}
</a>

<style>
  a {
    gap: 4px;
    padding: 12px 16px;
  }
  a:hover {
    background: var(--hover);
  }
  a[aria-current='true'] {
    border-color: var(--accent);
  }
  strong {
    font-size: 17px;
  }
</style>
