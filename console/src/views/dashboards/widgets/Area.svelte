<!-- Shows its content only if a path exists and is visible, so that a mistyped path does not look healthy. -->
<script lang="ts">
  import type { Snippet } from 'svelte';
  import { Resource } from '../../../api/resource.svelte';
  import { children as list } from '../../../api/tree';
  import Loaded from '../../../ui/Loaded.svelte';

  let { path, children: content }: { path: string; children: Snippet } = $props();

  const area = new Resource((signal) => list(path, { limit: 1 }, signal), 30_000);
</script>

<Loaded from={area}>{@render content()}</Loaded>
