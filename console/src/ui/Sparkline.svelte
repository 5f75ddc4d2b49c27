<script lang="ts">
  /** Null is a gap. `large` fills the width that it is given, and shades the area below the line. */
  let { numbers = [], large = false }: { numbers?: (number | null)[]; large?: boolean } = $props();

  /** The stretches between gaps, each as its points. */
  const runs = $derived.by(() => {
    const known = numbers.filter((n) => n !== null);
    if (known.length < 2) return [];
    const [low, high] = [Math.min(...known), Math.max(...known)];
    // The scale spans at least 5 % of the value, so that noise does not look like an event.
    const span = Math.max(high - low, Math.abs(high) / 20) || 1;
    const y = (n: number) => (50 - ((n - (low + high) / 2) / span) * 80).toFixed(1);
    const all: [x: string, y: string][][] = [[]];
    numbers.forEach((n, i) => {
      if (n === null) all.push([]);
      else all.at(-1)?.push([((i / (numbers.length - 1)) * 100).toFixed(1), y(n)]);
    });
    return all.filter((run) => run.length);
  });
</script>

<svg class={{ large }} viewBox="0 0 100 100" preserveAspectRatio="none" aria-hidden="true">
  {#each runs as run, i (i)}
    {#if large}<polygon points="{run[0]?.[0]},100 {run.join(' ')} {run.at(-1)?.[0]},100" />{/if}
    <polyline points={run.join(' ')} />
  {/each}
</svg>

<style>
  svg {
    display: block;
    flex: none;
    width: 88px;
    height: 18px;
    color: var(--text-3);
  }
  .large {
    width: 100%;
    height: var(--spark-height, 44px);
    color: var(--tone-mark);
  }
  polyline {
    fill: none;
    stroke: currentColor;
    stroke-width: 1.25;
    stroke-linejoin: round;
    vector-effect: non-scaling-stroke;
  }
  polygon {
    fill: currentColor;
    opacity: 0.14;
  }
</style>
