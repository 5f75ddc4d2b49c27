<script lang="ts">
  import { useSites } from '../state/overview.svelte';
  import { session } from '../state/session.svelte';

  interface Props {
    site: string;
    label: string;
    inline?: boolean;
    root?: string;
    offers?: (path: string) => boolean;
    /** Folders of devices that can be chosen too. */
    folders?: string[];
  }
  let { site = $bindable(), label, inline = false, root, offers = () => true, folders = [] }: Props = $props();

  const sites = useSites();
  const id = $props.id();
</script>

<div class={inline ? 'row' : 'field'}>
  <label for={id} class={{ unseen: inline }}>{label}</label>
  <select {id} class={['input', { fit: inline }]} bind:value={site}>
    {#if offers('/')}<option value="/">{root ?? `${sites.titleOf(session.nodeName)} (this node)`}</option>{/if}
    {#each sites.remote.filter((one) => offers(one.path)) as one (one.via?.join())}
      <option value={one.path}>
        {sites.title(one)}{sites.title(one) === one.name || session.tenant ? '' : ` (${one.name})`}{one.stale
          ? ', unreachable'
          : ''}
      </option>
    {/each}
    {#if folders.length}
      <optgroup label="Folders">
        {#each folders as folder (folder)}
          <option value={folder}>{sites.title(sites.of(folder))} › {folder.replace(/^.*?\/devices\//, '')}</option>
        {/each}
      </optgroup>
    {/if}
  </select>
</div>
