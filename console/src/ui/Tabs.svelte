<script lang="ts">
  let {
    label,
    tabs,
    current,
    link,
  }: {
    label: string;
    tabs: { id: string; label: string; count?: number }[];
    current: string;
    link: (id: string) => string;
  } = $props();

  let nav: HTMLElement;
  const shown = $derived(`${current} ${tabs.length}`);
  // On a phone, the current tab may lie beyond the edge.
  $effect(() => {
    void shown;
    const tab = nav.querySelector('[aria-current]')?.getBoundingClientRect();
    const { left, right } = nav.getBoundingClientRect();
    if (tab && (tab.left < left || tab.right > right)) nav.scrollLeft += (tab.left + tab.right - left - right) / 2;
  });
</script>

<nav aria-label={label} bind:this={nav}>
  {#each tabs as tab (tab.id)}
    <a href={link(tab.id)} aria-current={tab.id === current ? 'page' : undefined}>
      {tab.label}{#if tab.count}<span class="muted number small">{tab.count}</span>{/if}
    </a>
  {/each}
</nav>

<style>
  nav {
    display: flex;
    flex: none;
    overflow-x: auto;
    padding: 0 8px;
    box-shadow: inset 0 -1px var(--line);
  }
  a {
    position: relative;
    display: flex;
    align-items: center;
    gap: 5px;
    height: 38px;
    padding: 0 8px;
    margin-right: 4px;
    color: var(--text-3);
    font-weight: 500;
    white-space: nowrap;
  }
  a:hover,
  a[aria-current] {
    color: var(--text);
  }
  a[aria-current]::after {
    position: absolute;
    inset: auto 8px 0;
    height: 2px;
    background: var(--accent);
    content: '';
  }
</style>
