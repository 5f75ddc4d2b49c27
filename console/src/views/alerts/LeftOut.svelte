<!-- Warns that alerts at or below a path are left out. Otherwise it shows its content, the all-clear message. -->
<script lang="ts">
  import type { Snippet } from 'svelte';
  import { plural } from '../../format/words';
  import { useSites } from '../../state/overview.svelte';
  import Empty from '../../ui/Empty.svelte';
  import Icon from '../../ui/Icon.svelte';

  let { path = '/', children }: { path?: string; children?: Snippet } = $props();

  const sites = useSites();
  const nodes = $derived(sites.leftOut(path));
  const names = $derived(nodes.length > 3 ? plural(nodes.length, 'node') : nodes.map((n) => sites.title(n)).join(', '));
  const text = $derived(
    `An export or your rules leave out the alerts of devices at ${names}. Both need “Related”, and must include the devices’ parents. An export that hides names or kinds needs a second one with the preset alerts-only.`,
  );
</script>

{#if nodes.length === 0}
  {@render children?.()}
{:else if children}
  <Empty icon="lock" title="Some alerts are left out" {text} />
{:else}
  <div class="notice" data-tone="unknown" role="status">
    <Icon name="lock" />
    <p>{text}</p>
  </div>
{/if}
