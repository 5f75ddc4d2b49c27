<script lang="ts">
  import { route } from '../../state/route.svelte';
  import Dashboard from './Dashboard.svelte';
  import List from './List.svelte';

  const path = $derived(route.params.path);
</script>

{#if path}{#key path}<Dashboard {path} />{/key}{:else}<List />{/if}
