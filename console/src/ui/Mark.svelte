<!-- The shape of a tone, so that severity does not depend on colour alone. -->
<script lang="ts">
  import type { Tone } from '../format/tones';

  let { tone, size = 12, label }: { tone: Tone; size?: number; label?: string } = $props();

  const circle = (r: number) => `M6 ${6 - r}a${r} ${r} 0 1 0 0 ${2 * r}a${r} ${r} 0 1 0 0 ${-2 * r}z`;
  const SHAPES: Record<Tone, string> = {
    critical: 'M3.8 .7h4.4l3.1 3.1v4.4l-3.1 3.1H3.8L.7 8.2V3.8z',
    error: 'M6 .4 11.6 6 6 11.6.4 6z',
    warning: 'M6 1 11.5 10.8H.5z',
    unknown: circle(4.6),
    notice: 'M2.5 2.5h7v7h-7z',
    normal: circle(3),
    off: 'M2.5 5.3h7v1.4h-7z',
  };
</script>

<svg
  data-tone={tone}
  width={size}
  height={size}
  viewBox="0 0 12 12"
  role={label ? 'img' : undefined}
  aria-label={label}
  aria-hidden={!label}
>
  <path d={SHAPES[tone]} />
  {#if tone === 'critical'}<path class="bang" d="M6 3.2v3M6 8.7v.1" />{/if}
</svg>

<style>
  svg {
    flex: none;
    fill: var(--tone-mark);
    stroke: var(--tone-mark);
    stroke-width: 0.6;
    stroke-linejoin: round;
  }
  .bang {
    stroke: var(--surface);
    stroke-width: 1.6;
    stroke-linecap: round;
  }
  [data-tone='unknown'] {
    fill: none;
    stroke-width: 1.8;
    stroke-dasharray: 3.2 1.6;
  }
</style>
