<script lang="ts">
  let { numbers = [] }: { numbers?: number[] } = $props();

  const [WIDTH, HEIGHT] = [72, 18];
  const points = $derived.by(() => {
    const [low, high] = [Math.min(...numbers), Math.max(...numbers)];
    if (numbers.length < 3 || low === high) return '';
    const x = (i: number) => (i / (numbers.length - 1)) * WIDTH;
    return numbers
      .map((n, i) => `${x(i).toFixed(1)},${(1 + (1 - (n - low) / (high - low)) * (HEIGHT - 2)).toFixed(1)}`)
      .join(' ');
  });
</script>

<svg width={WIDTH} height={HEIGHT} aria-hidden="true"><polyline {points} /></svg>

<style>
  svg {
    display: block;
    flex: none;
    fill: none;
    stroke: var(--text-3);
    stroke-width: 1.25;
    stroke-linejoin: round;
  }
</style>
