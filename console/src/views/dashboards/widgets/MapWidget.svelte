<script lang="ts">
  import SiteMap from '../../situation/SiteMap.svelte';
  import { resolve, type Widget } from '../model';
  import { useBoard } from '../values.svelte';

  let { widget }: { widget: Widget } = $props();

  const board = useBoard();
  const path = $derived(resolve(board.root, widget.path ?? '/'));
</script>

<SiteMap {path} />
