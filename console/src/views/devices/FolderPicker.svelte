<!-- Picks a folder of devices, or names a new one. -->
<script lang="ts">
  import type { Child } from '../../api/types';
  import { foldersOf, type Destination } from './folders';

  let { devices, destination = $bindable() }: { devices: Child[]; destination: Destination } = $props();

  const id = $props.id();
  const folders = $derived(foldersOf(devices));
</script>

<div class="columns">
  <div class="field">
    <label for={id}>Folder</label>
    <select {id} class="input" bind:value={destination.folder}>
      <option value="">No folder</option>
      {#each folders as [folder, title] (folder)}<option value={folder}>{title}</option>{/each}
    </select>
  </div>
  <div class="field">
    <label for="{id}-new">New folder{destination.folder ? ' within it' : ''}</label>
    <input id="{id}-new" class="input" placeholder="Optional, e.g. Hall 1" bind:value={destination.added} />
  </div>
</div>
