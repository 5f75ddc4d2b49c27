<script lang="ts">
  import { icons, type IconName } from './icons';

  let { name, size = 15 }: { name: IconName; size?: number } = $props();
</script>

<svg width={size} height={size} viewBox="0 0 24 24" aria-hidden="true">
  {#each icons[name] as [tag, attributes], i (i)}
    <svelte:element this={tag} {...attributes} xmlns="http://www.w3.org/2000/svg" />
  {/each}
</svg>

<style>
  svg {
    flex: none;
    fill: none;
    stroke: currentColor;
    stroke-width: 1.9;
    stroke-linecap: round;
    stroke-linejoin: round;
  }
</style>
