<!-- The newest events of a part of the tree, as they arrive. -->
<script lang="ts">
  import type { LogEvent } from '../../api/types';
  import { MINUTE } from '../../format/time';
  import { route } from '../../state/route.svelte';
  import Empty from '../../ui/Empty.svelte';
  import Loaded from '../../ui/Loaded.svelte';
  import { iso } from './counts';
  import EventList from './EventList.svelte';
  import { eventKey, Feed } from './feed.svelte';
  import { format } from './query';

  let { path, severity }: { path?: string; severity?: string } = $props();

  const feed = new Feed(
    () => ({ path, severity }),
    () => true,
  );

  function open(event: LogEvent) {
    const time = Date.parse(event.committed);
    route.go(
      route.to('events', {
        q: format({ path, severity }),
        from: iso(time - 15 * MINUTE),
        until: iso(time + 1000),
        event: eventKey(event),
      }),
    );
  }
</script>

<Loaded from={feed}>
  {#snippet children(events)}
    {#if events.length}<EventList {events} short onopen={open} onend={() => feed.more()} />
    {:else}<Empty icon="events" title={severity ? 'No warnings or errors' : 'No events yet'} />{/if}
  {/snippet}
</Loaded>
