<script lang="ts">
  import { useSites } from '../state/overview.svelte';
  import { session } from '../state/session.svelte';

  let {
    site = $bindable(),
    label,
    inline = false,
    root,
    offers = () => true,
  }: { site: string; label: string; inline?: boolean; root?: string; offers?: (path: string) => boolean } = $props();

  const sites = useSites();
  const id = $props.id();
</script>

<div class={inline ? 'row' : 'field'}>
  <label for={id} class={{ unseen: inline }}>{label}</label>
  <select {id} class={['input', { fit: inline }]} bind:value={site}>
    {#if offers('/')}<option value="/">{root ?? `${sites.titleOf(session.nodeName)} (this node)`}</option>{/if}
    {#each sites.remote.filter((one) => offers(one.path)) as one (one.via?.join())}
      <option value={one.path}>
        {sites.title(one)}{sites.title(one) === one.name ? '' : ` (${one.name})`}{one.stale ? ', unreachable' : ''}
      </option>
    {/each}
  </select>
</div>
