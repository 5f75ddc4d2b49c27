<!-- Plain text with headings, list items and **bold**. It never becomes markup. -->
<script lang="ts">
  import type { Widget } from '../model';

  let { widget }: { widget: Widget } = $props();

  const lines = $derived(
    (widget.text ?? '').split(/\r?\n/).map((line) => ({
      heading: /^#+ /.test(line),
      item: /^[-*] /.test(line),
      parts: line.replace(/^(#+|[-*]) /, '').split(/\*\*(.+?)\*\*/),
    })),
  );
</script>

<!-- svelte-ignore a11y_no_noninteractive_tabindex (a scrolling region must be reachable by keyboard) -->
<div class="scroll soft" role="region" aria-label="Text" tabindex="0">
  {#each lines as { heading, item, parts }, i (i)}
    <p class={{ heading, item }}>
      {#each parts as part, j (j)}{#if j % 2}<strong>{part}</strong>{:else}{part}{/if}{/each}
    </p>
  {/each}
</div>

<style>
  div {
    padding: 0 16px 12px;
  }
  p {
    min-height: 8px;
    overflow-wrap: anywhere;
  }
  strong,
  .heading {
    color: var(--text);
    font-weight: 600;
  }
  .heading {
    font-size: 15px;
    line-height: 24px;
  }
  .item {
    display: list-item;
    margin: 0 0 4px 16px;
  }
</style>
