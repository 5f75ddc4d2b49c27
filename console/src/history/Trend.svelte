<!-- A sparkline from history. It is loaded only while it is on the screen. -->
<script lang="ts">
  import { Resource } from '../api/resource.svelte';
  import { duration, HOUR, MINUTE } from '../format/time';
  import { clock } from '../state/clock.svelte';
  import Sparkline from '../ui/Sparkline.svelte';
  import { gridOf, rangeOf } from './period';
  import { loadQuery, loadVariable } from './series';

  interface Props {
    address?: string;
    query?: string;
    span?: number;
    /** The live samples, which are shown until there is enough history. */
    trail?: number[];
    large?: boolean;
  }
  let { address, query, span = HOUR, trail, large = false }: Props = $props();

  const ENOUGH = 6;
  let visible = $state(false);
  const asked = $derived(JSON.stringify([address, query, span, large]));
  const past = new Resource(async (signal) => {
    const [address, query, span, large] = JSON.parse(asked) as [string | null, string | null, number, boolean];
    if (!visible) return [];
    const grid = gridOf(rangeOf(span, clock.read()), large ? 100 : 60, Boolean(query));
    const { series } = await (query
      ? loadQuery(query, '', grid, 0, signal)
      : loadVariable(address ?? '', grid, 0, signal));
    return series.length === 1 ? (series[0]?.values ?? []) : [];
  }, MINUTE);
  const recorded = $derived(past.problem ? [] : (past.value ?? []));
  const enough = $derived(recorded.filter((value) => value !== null).length >= ENOUGH);

  function watch(element: HTMLElement) {
    const observer = new IntersectionObserver((entries) => (visible = entries.at(-1)?.isIntersecting ?? false));
    observer.observe(element);
    return () => observer.disconnect();
  }
</script>

<div title={enough ? `The last ${duration(span)}` : trail && 'Since you opened this'} {@attach watch}>
  <Sparkline numbers={enough ? recorded : trail} {large} />
</div>
