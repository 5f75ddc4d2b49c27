<script lang="ts">
  import { paramsOf, type Period } from '../../../history/period';
  import Plot from '../../../history/Plot.svelte';
  import { confined } from '../../../history/promql';
  import { route } from '../../../state/route.svelte';
  import { resolve, type Widget } from '../model';
  import { useBoard } from '../values.svelte';

  let { widget, period }: { widget: Widget; period: Period } = $props();

  const board = useBoard();
</script>

<Plot
  variables={widget.variables?.map((address) => resolve(board.root, address))}
  query={widget.query && confined(widget.query, board.root)}
  unit={widget.unit}
  limits={widget}
  {period}
  onzoom={(range) => route.go(route.with(paramsOf(range)))}
/>
