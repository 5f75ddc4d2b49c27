<!-- The views of the menu's current entry. -->
<script lang="ts">
  import { route } from '../state/route.svelte';
  import Icon from '../ui/Icon.svelte';
  import More from '../ui/Menu.svelte';
  import Tabs from '../ui/Tabs.svelte';
  import type { Menu } from './menu.svelte';

  let { menu }: { menu: Menu } = $props();

  const entry = $derived(menu.entry);
  const more = $derived([...(entry?.more ?? []), ...(entry?.title === 'Settings' ? menu.unlisted : [])]);
  const link = (id: string) => route.to(id, { site: route.params.site });
</script>

{#if entry && entry.tabs.length + more.length > 1}
  <div class="row">
    <Tabs
      label="Views of {entry.title}"
      tabs={entry.tabs.map(({ id, title, tab }) => ({ id, label: tab ?? title }))}
      current={menu.current}
      {link}
    />
    {#if more.length}
      <More
        label="More of {entry.title}"
        trigger="button quiet"
        items={more.map(({ id, title }) => ({ label: title, run: () => route.go(link(id)) }))}
      >
        More<Icon name="down" size={14} />
      </More>
    {/if}
  </div>
{/if}

<style>
  div {
    flex: none;
    gap: 0;
    background: var(--surface);
    box-shadow: inset 0 -1px var(--line);
  }
  div > :global(nav) {
    flex: 0 1 auto;
    padding-right: 0;
  }
  div > :global(button) {
    flex: none;
    color: var(--text-3);
  }
</style>
