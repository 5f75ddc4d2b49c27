<script lang="ts" module>
  import type { IconName } from './icons';

  export interface MenuItem {
    label: string;
    icon?: IconName;
    run: () => unknown;
  }
</script>

<script lang="ts">
  import type { Snippet } from 'svelte';
  import Icon from './Icon.svelte';

  let {
    label,
    items,
    trigger = 'button quiet icon',
    children,
  }: { label: string; items: MenuItem[]; trigger?: string; children?: Snippet } = $props();

  const id = $props.id();
  let button: HTMLElement;
  let menu: HTMLElement;

  /** Opens towards the middle of the window. */
  function place() {
    const box = button.getBoundingClientRect();
    const [up, left] = [box.top > innerHeight / 2, box.left > innerWidth / 2];
    menu.style.inset = [
      up ? 'auto' : `${box.bottom + 4}px`,
      left ? `${innerWidth - box.right}px` : 'auto',
      up ? `${innerHeight - box.top + 4}px` : 'auto',
      left ? 'auto' : `${box.left}px`,
    ].join(' ');
  }
</script>

<button type="button" class={trigger} aria-label={label} title={label} popovertarget={id} bind:this={button}>
  {#if children}{@render children()}{:else}<Icon name="more" />{/if}
</button>
<div {id} popover="auto" onbeforetoggle={place} bind:this={menu}>
  {#each items as item (item.label)}
    <button type="button" class="row" popovertarget={id} popovertargetaction="hide" onclick={item.run}>
      {#if item.icon}<Icon name={item.icon} />{/if}{item.label}
    </button>
  {/each}
</div>

<style>
  div {
    min-width: 200px;
    margin: 0;
    padding: 4px;
    border: 1px solid var(--line-strong);
    border-radius: 8px;
    background: var(--raised);
    box-shadow: var(--shadow);
    color: var(--text);
  }
  div button {
    width: 100%;
    height: 32px;
    padding: 0 8px;
    border-radius: 4px;
  }
  div button:hover {
    background: var(--hover);
  }
</style>
