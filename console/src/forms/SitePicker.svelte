<script lang="ts">
  import { useSites } from '../state/overview.svelte';

  let {
    site = $bindable(),
    label,
    inline = false,
    root,
  }: { site: string; label: string; inline?: boolean; root?: string } = $props();

  const sites = useSites();
  const id = $props.id();
</script>

<div class={inline ? 'row' : 'field'}>
  <label for={id} class={{ unseen: inline }}>{label}</label>
  <select {id} class={['input', { fit: inline }]} bind:value={site}>
    {#each sites.all as one (one.path)}
      <option value={one.path}>
        {one.via?.length ? one.via.join(' › ') : (root ?? `${one.name} (this node)`)}{one.stale ? ' (unreachable)' : ''}
      </option>
    {/each}
  </select>
</div>
