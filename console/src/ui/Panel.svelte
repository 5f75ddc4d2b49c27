<!-- The side panel: it opens beside a list and leaves the list where it is. -->
<script lang="ts">
  import type { Snippet } from 'svelte';
  import { route } from '../state/route.svelte';
  import Icon from './Icon.svelte';

  let { label, children }: { label: string; children: Snippet } = $props();
</script>

<aside aria-label={label}>
  <a class="button quiet icon" href={route.panel()} aria-label="Close panel" title="Close (Esc)">
    <Icon name="close" />
  </a>
  {@render children()}
</aside>

<style>
  aside {
    --header-inset: 48px;
    position: absolute;
    inset: 0 0 0 auto;
    z-index: 5;
    display: flex;
    flex-direction: column;
    width: min(560px, 100%);
    border-left: 1px solid var(--line-strong);
    background: var(--surface);
    box-shadow: var(--shadow);
    animation: enter 0.12s ease-out;
  }
  /* A device has tables, charts and many tabs. */
  aside:has(:global(.of-device)) {
    width: min(max(560px, 76%), 1000px, 100%);
  }
  a {
    position: absolute;
    top: 14px;
    right: 12px;
  }
  @keyframes enter {
    from {
      translate: 16px;
    }
  }
</style>
