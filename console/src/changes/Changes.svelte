<!-- A list of changes, whose code is fetched when it is first shown. -->
<script lang="ts">
  import type { ComponentProps } from 'svelte';
  import Lazy from '../ui/Lazy.svelte';
  import type ChangeList from './ChangeList.svelte';

  let props: ComponentProps<typeof ChangeList> = $props();
</script>

<Lazy load={() => import('./ChangeList.svelte')}>
  {#snippet children(List)}<List {...props} />{/snippet}
</Lazy>
