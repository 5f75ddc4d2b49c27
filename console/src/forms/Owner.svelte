<!-- Names the node at which a command takes effect. -->
<script lang="ts">
  import type { Context } from '../api/types';
  import { session } from '../state/session.svelte';
  import Icon from '../ui/Icon.svelte';

  let { context }: { context: Context } = $props();
  const via = $derived(context.via ?? []);
</script>

<div class="notice" data-tone={context.stale ? 'unknown' : 'normal'}>
  <Icon name="node" />
  <p>
    Runs at <strong>{via.at(-1) ?? session.nodeName}</strong>{via.length > 1
      ? `, through ${via.slice(0, -1).join(' and ')}`
      : ''}.
    {#if context.stale}That node is unreachable, so the command waits and runs at most once.{/if}
  </p>
</div>
