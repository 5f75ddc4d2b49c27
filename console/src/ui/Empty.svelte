<script lang="ts">
  import type { Snippet } from 'svelte';
  import Icon from './Icon.svelte';
  import type { IconName } from './icons';

  let { icon, title, text, children }: { icon: IconName; title: string; text?: string; children?: Snippet } = $props();
</script>

<div class="empty">
  <span class="icon"><Icon name={icon} size={20} /></span>
  <strong>{title}</strong>
  {#if text}<p class="muted">{text}</p>{/if}
  {#if children}<div class="row wrapping">{@render children()}</div>{/if}
</div>

<style>
  .empty {
    display: flex;
    flex: 1;
    flex-direction: column;
    align-items: center;
    justify-content: center;
    gap: 4px;
    padding: 32px 24px;
    text-align: center;
  }
  .icon {
    display: grid;
    place-items: center;
    width: 40px;
    height: 40px;
    margin-bottom: 8px;
    border: 1px solid var(--line);
    border-radius: var(--radius-large);
    background: var(--sunken);
    color: var(--text-3);
  }
  p {
    max-width: 400px;
    overflow-wrap: anywhere;
  }
  .row {
    justify-content: center;
    margin-top: 12px;
  }
</style>
