<script lang="ts">
  /** `large` fills the width that it is given, and shades the area below the line. */
  let { numbers = [], large = false }: { numbers?: number[]; large?: boolean } = $props();

  const points = $derived.by(() => {
    if (numbers.length < 2) return '';
    const [low, high] = [Math.min(...numbers), Math.max(...numbers)];
    // The scale spans at least 5 % of the value, so that noise does not look like an event.
    const span = Math.max(high - low, Math.abs(high) / 20) || 1;
    const y = (n: number) => 50 - ((n - (low + high) / 2) / span) * 80;
    return numbers.map((n, i) => `${((i / (numbers.length - 1)) * 100).toFixed(1)},${y(n).toFixed(1)}`).join(' ');
  });
</script>

<svg class={{ large }} viewBox="0 0 100 100" preserveAspectRatio="none" aria-hidden="true">
  {#if large && points}<polygon points="0,100 {points} 100,100" />{/if}
  <polyline {points} />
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
    height: 44px;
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
