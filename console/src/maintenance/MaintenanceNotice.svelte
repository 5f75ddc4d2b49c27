<!-- Says that a context is in maintenance, until when, and why. -->
<script lang="ts">
  import { Resource } from '../api/resource.svelte';
  import { find } from '../api/tree';
  import { exact } from '../format/time';
  import { route } from '../state/route.svelte';
  import Icon from '../ui/Icon.svelte';

  let props: { path: string; kind: string } = $props();

  // Derived, so that the request does not start over whenever the page reloads its context.
  const path = $derived(props.path);
  const kind = $derived(props.kind);
  const entry = new Resource((signal) => find({ path, kind, limit: 1 }, signal), 5000);
  const maintenance = $derived(entry.value?.children.find((child) => child.path === path)?.maintenance);
</script>

{#if maintenance}
  <div class="notice" data-tone="normal" role="status">
    <Icon name="maintenance" />
    <p class="grow">
      <strong>In maintenance until {exact(maintenance.until)}.</strong>
      <bdi>{maintenance.comment}</bdi>
    </p>
    <a class="link" href={route.to('maintenance')}>All windows</a>
  </div>
{/if}

<style>
  .notice {
    flex: none;
    margin: 4px 16px;
  }
</style>
