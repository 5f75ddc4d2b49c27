<!-- A dashboard's pickers. A wall display only names what is picked. -->
<script lang="ts">
  import { caption } from '../../format/words';
  import { useSites } from '../../state/overview.svelte';
  import { route } from '../../state/route.svelte';
  import { EVERY, namesOfChoices, paramOf, type Choices } from './choices.svelte';

  let { choices, root }: { choices: Choices; root: string } = $props();

  const sites = useSites();
  const id = $props.id();
</script>

<div class="row wrapping pickers">
  {#each choices.picks as { picker, all, partial, choice, every } (picker.name)}
    {const named = $derived(namesOfChoices(all, root, sites))}
    {const label = $derived(picker.label || caption(picker.name))}
    <span class="row">
      {#if route.params.wall}
        <bdi class="muted">{label}</bdi><strong>
          <bdi>{every ? 'All' : choice ? named.get(choice.path) : '–'}</bdi>
        </strong>
      {:else}
        <label class="muted clip" for="{id}-{picker.name}"><bdi>{label}</bdi></label>
        <select
          id="{id}-{picker.name}"
          class="input"
          value={every ? EVERY : (choice?.path ?? '')}
          onchange={({ currentTarget: { value } }) =>
            route.go(route.with({ [paramOf(picker)]: value, context: undefined, alert: undefined, tab: undefined }))}
        >
          {#if picker.repeat}<option value={EVERY}>All, a row for each</option>{/if}
          {#if !choice}<option value="" disabled>Choose…</option>{/if}
          {#each all as { path } (path)}<option value={path}>{named.get(path)}</option>{/each}
        </select>
        {#if partial}<span class="hint">The list is incomplete: narrow the pattern.</span>{/if}
      {/if}
    </span>
  {/each}
</div>

<style>
  .pickers {
    flex: none;
    gap: 8px 20px;
    padding: 10px 16px 0;
  }
  .pickers > span {
    max-width: 100%;
  }
  label {
    flex: none;
    max-width: 40vw;
  }
  select {
    width: auto;
    min-width: 160px;
  }
</style>
