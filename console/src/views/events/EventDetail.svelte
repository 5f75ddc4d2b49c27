<script lang="ts">
  import { Resource } from '../../api/resource.svelte';
  import { ask, isTable } from '../../api/tree';
  import type { LogEvent } from '../../api/types';
  import { fromHome } from '../../format/home';
  import { exact, MINUTE } from '../../format/time';
  import { labelOf } from '../../state/labels.svelte';
  import { route } from '../../state/route.svelte';
  import DataTable from '../../ui/DataTable.svelte';
  import Loaded from '../../ui/Loaded.svelte';
  import Status from '../../ui/Status.svelte';
  import Value from '../../ui/Value.svelte';
  import { iso } from './counts';
  import { withFilter } from './query';

  let { event }: { event: LogEvent } = $props();

  const isCorrelated = $derived(Boolean(event.path && event.name?.startsWith('incident')));
  const address = $derived(isCorrelated ? `${event.path}:behind` : '');
  const position = $derived(event.position);
  const behind = new Resource(async (signal) =>
    address ? ask(address, { position, limit: '200' }, signal) : undefined,
  );
  const time = $derived(Date.parse(event.committed));
  const raw = $derived(event.raw && new TextDecoder().decode(Uint8Array.from(atob(event.raw), (c) => c.charCodeAt(0))));
  const only = (key: string, value: string) =>
    route.with({ q: withFilter(route.params.q ?? '', key, value), event: undefined });
</script>

<header class="row">
  <Status word={event.severity} badge /><span class="muted">{exact(event.time ?? event.committed)}</span>
</header>
<div class="scroll stack pad">
  <h2 class="wrap">{event.message || event.name}</h2>
  <div class="row wrapping">
    <a
      class="button"
      href={route.to('events', { from: iso(time - MINUTE), until: iso(time + MINUTE), event: route.params.event })}
    >
      Show what else happened
    </a>
    {#if event.name?.startsWith('alert_') && event.source}<a class="button" href={route.panel({ alert: event.source })}>
        Open the alert
      </a>{/if}
  </div>
  <dl class="facts">
    {#if event.path}<dt>Context</dt>
      <dd>
        {#if event.removed}A device that was removed
        {:else}<a class="link" href={route.panel({ context: event.path })}>{labelOf(event.path)}</a>{/if}
        <p class="hint">{fromHome(event.path)}</p>
      </dd>{/if}
    {#if event.source}<dt>Source</dt>
      <dd><a class="link" title="Only this source" href={only('source', event.source)}>{event.source}</a></dd>{/if}
    {#if event.name}<dt>Name</dt>
      <dd><a class="link" title="Only this name" href={only('name', event.name)}>{event.name}</a></dd>{/if}
    <dt>Stored</dt>
    <dd>{exact(event.committed)}</dd>
    {#if event.count}<dt>Stands for</dt>
      <dd>{event.count} events</dd>{/if}
  </dl>
  {#if event.fields?.length}
    <h3>Fields</h3>
    <dl class="facts">
      {#each event.fields as field, i (i)}<dt class="clip mono">{field.name}</dt>
        <dd class="wrap"><Value value={field.value} type={field.type} /></dd>{/each}
    </dl>
  {/if}
  {#if raw}<h3>As received</h3>
    <pre class="wrap soft">{raw}</pre>{/if}
  {#if isCorrelated}
    <h3>Events behind this correlated event</h3>
    <div>
      <Loaded from={behind}>
        {#snippet children(found)}
          {#if isTable(found?.events)}<DataTable
              table={found.events}
              only={['time', 'source', 'message']}
              label="Events behind this correlated event"
              boxed
            />{/if}
          {#if found?.more}<p class="hint">These are the first 200.</p>{/if}
        {/snippet}
      </Loaded>
    </div>
  {/if}
</div>

<style>
  header {
    flex: none;
    padding: 19px 48px 0 16px;
  }
  h2 {
    font-size: 15px;
    font-weight: 500;
    line-height: 22px;
  }
  h3 {
    padding-top: 16px;
    border-top: 1px solid var(--line);
  }
  dt {
    max-width: 200px;
  }
</style>
