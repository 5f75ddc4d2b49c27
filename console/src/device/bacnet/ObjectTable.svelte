<!-- The objects of a BACnet device. Search, filters and order cover all of them; one page at a time is live. -->
<script lang="ts">
  import { Readings } from '../../api/readings.svelte';
  import { Resource } from '../../api/resource.svelte';
  import type { Context } from '../../api/types';
  import { caption, plural } from '../../format/words';
  import { route, type Params } from '../../state/route.svelte';
  import Empty from '../../ui/Empty.svelte';
  import Failure from '../../ui/Failure.svelte';
  import SearchField from '../../ui/SearchField.svelte';
  import Loaded from '../../ui/Loaded.svelte';
  import ObjectRows from './ObjectRows.svelte';
  import { FILTERS, isGood, listObjects, matches } from './objects';

  let { device }: { device: Context } = $props();

  let first = $state(0);

  const path = $derived(device.path);
  const objects = new Resource((signal) => listObjects(path, signal), 5000);
  const all = $derived(objects.value ?? []);
  const types = $derived(Map.groupBy(all, (object) => object.type));

  const search = $derived(route.params.objects ?? '');
  const type = $derived([...types.keys()].find((t) => t === route.params.object_type) ?? '');
  const filter = $derived(FILTERS.find((f) => f.id === route.params.object_state));

  function choose(params: Params) {
    first = 0;
    route.replace(route.with(params));
  }

  // The streams do not depend on the search, so that typing does not restart them.
  const ofType = $derived(types.get(type) ?? all);
  const states = new Readings(() => (filter ? ofType.map((object) => `${object.path}:${filter.variable}`) : []));

  const words = $derived(search.toLowerCase().split(/\s+/).filter(Boolean));
  const found = $derived(ofType.filter((object) => matches(object, words)));
  const { shown = [], unknown = [] } = $derived(
    Object.groupBy(found, ({ path }) => {
      if (!filter) return 'shown';
      const reading = states.get(path, filter.variable);
      if (reading && filter.test(reading)) return 'shown';
      return isGood(reading) ? 'other' : 'unknown';
    }),
  );
  const summary = $derived(
    (shown.length < all.length ? `${shown.length.toLocaleString('en')} of ` : '') + plural(all.length, 'object'),
  );
</script>

<Loaded from={objects}>
  {#if all.length}
    <div class="bar">
      <SearchField
        label="Search objects"
        placeholder="Search objects"
        value={search}
        oninput={(event) => choose({ objects: event.currentTarget.value })}
      />
      <select
        class="input fit"
        aria-label="Object type"
        value={type}
        onchange={(event) => choose({ object_type: event.currentTarget.value })}
      >
        <option value="">All types</option>
        {#each types as [name, members] (name)}<option value={name}>{caption(name)} ({members.length})</option>{/each}
      </select>
      <div class="segments" role="group" aria-label="Which objects">
        <button aria-pressed={!filter} onclick={() => choose({ object_state: undefined })}>All</button>
        {#each FILTERS as { id, label } (id)}
          <button aria-pressed={id === filter?.id} onclick={() => choose({ object_state: id })}>{label}</button>
        {/each}
      </div>
      <span class="muted number" role="status">{states.loading ? 'Filtering…' : summary}</span>
    </div>
    {#if unknown.length && !states.loading}
      <div class="pad stack tight">
        <Failure problem={states.problem} />
        <p class="notice" data-tone="unknown" role="status">
          This list may be incomplete: the state of {plural(unknown.length, 'other object')} is not known.
        </p>
      </div>
    {/if}
    <ObjectRows objects={shown} bind:first empty={states.loading ? 'Loading…' : 'No objects match'} />
  {:else}
    <Empty
      icon="part"
      title="No objects yet"
      text="They appear once the device answers. If none do, check its address, instance and objects under Settings."
    />
  {/if}
</Loaded>

<style>
  .bar {
    border-top: 1px solid var(--line);
  }
  .bar :global(.search) {
    min-width: 180px;
  }
  .bar select {
    max-width: 168px;
  }
</style>
