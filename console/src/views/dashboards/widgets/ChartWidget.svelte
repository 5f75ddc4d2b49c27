<script lang="ts">
  import { parseDuration } from '../../../format/time';
  import { paramsOf, type Period } from '../../../history/period';
  import Plot from '../../../history/Plot.svelte';
  import { confined } from '../../../history/promql';
  import { route } from '../../../state/route.svelte';
  import { resolve, type Widget } from '../model';
  import { useBoard, Values } from '../values.svelte';
  import Doubt from './Doubt.svelte';

  let { widget, period }: { widget: Widget; period: Period } = $props();

  const board = useBoard();
  /** A chart is reloaded seldom, so the present state of its inputs is checked separately. */
  const values = new Values(() => (typeof period === 'number' ? widget : { type: 'chart' }));
  /** Readings change between paints, so a getter could give a condition and its body different answers. */
  const missing = $derived(values.missing);
</script>

<Doubt doubt={missing} />
<Plot
  variables={widget.variables?.map((address) => resolve(board.root, address))}
  query={widget.query && confined(widget.query, board.root)}
  unit={widget.unit}
  shift={parseDuration(widget.compare ?? '') || 0}
  limits={widget}
  said={missing?.detail}
  {period}
  onzoom={(range) => route.go(route.with(paramsOf(range)))}
/>
