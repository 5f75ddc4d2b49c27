<!-- One of a node's procedures. Unless one is required, it shows nothing where there are none. -->
<script lang="ts">
  import { Resource } from '../../api/resource.svelte';
  import { children } from '../../api/tree';
  import { base, join } from '../../format/paths';

  let { site, value = $bindable(), required = false }: { site: string; value: string; required?: boolean } = $props();

  const page = new Resource((signal) => {
    value = '';
    return children(join(site, 'procedures'), {}, signal);
  });
  const procedures = $derived(page.value?.children.filter((child) => child.kind === 'procedure') ?? []);
</script>

{#if required || procedures.length}
  <label class="field">
    <span>Procedure</span>
    <select class="input" {required} bind:value>
      <option value="">None</option>
      {#each procedures as { path, label } (path)}<option value={base(path)}>{label || base(path)}</option>{/each}
    </select>
    {#if !procedures.length}
      <span class="hint">
        {page.problem?.message ?? 'Add procedures for the incident’s node under Alerts › Procedures.'}
      </span>
    {/if}
  </label>
{/if}
