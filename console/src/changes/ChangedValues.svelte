<!-- The values of a change or of a step of an undo, before and after it. -->
<script lang="ts">
  import type { ChangedValue } from '../api/types';
  import { caption, plural } from '../format/words';
  import { diffLines } from './diff';

  let { operation, values = [] }: { operation: string; values?: ChangedValue[] } = $props();

  /** A text of more characters is shown as a block, and a block of more than FOLDED starts folded. */
  const INLINE = 120;
  const FOLDED = 1200;

  const hasOld = $derived(!['create', 'command'].includes(operation));
  const hasNew = $derived(operation !== 'remove');
  const isBlock = (text = '') => text.includes('\n') || text.length > INLINE;

  function shown(value: ChangedValue, text: string | undefined): string {
    if (value.secret) return text === undefined ? 'secret not set' : 'secret set';
    if (text !== undefined) return text || '""';
    if (value.sort === 'function') return 'called';
    if (value.truncated || value.sort === 'variable') return 'not shown';
    if (value.sort !== 'setting') return 'none';
    return value.default && !isBlock(value.default) ? `default (${value.default})` : 'default';
  }
</script>

{#snippet side(value: ChangedValue, text: string | undefined)}
  <bdi class={text === undefined || value.secret ? 'muted' : 'mono'}>{shown(value, text)}</bdi>
{/snippet}

{#if values.length}
  <dl>
    {#each values as value, i (i)}
      {const block = $derived(isBlock(value.old) || isBlock(value.new))}
      <dt class="muted">{value.sort === 'tag' ? `Tag ${value.name}` : caption(value.name)}</dt>
      <dd class={{ block }}>
        {#if block}
          {const lines = $derived(diffLines(value.old, value.new))}
          {const count = $derived((sign: string) => lines.filter((line) => line.sign === sign).length)}
          <details open={lines.reduce((sum, line) => sum + line.text.length + 1, 0) <= FOLDED}>
            <summary class="small">
              {plural(count('+'), 'line')} added, {count('-')} removed
              {#if hasOld && value.old === undefined}· was {shown(value, undefined)}{/if}
              {#if hasNew && value.new === undefined}· becomes {shown(value, undefined)}{/if}
            </summary>
            <div class="lines mono">
              {#each lines as { sign, text }, at (at)}<p class="wrap" data-sign={sign}>{sign} {text}</p>{/each}
            </div>
          </details>
        {:else}
          {#if hasOld}<span class="soft">{@render side(value, value.old)}</span>{/if}
          {#if hasOld && hasNew}<span class="muted">→</span>{/if}
          {#if hasNew}{@render side(value, value.new)}{/if}
        {/if}
        {#if value.truncated}<p class="hint">Too long to show in full, so a difference may be missing here.</p>{/if}
      </dd>
    {/each}
  </dl>
{/if}

<style>
  dl {
    display: grid;
    grid-template-columns: fit-content(40%) minmax(0, 1fr);
    align-items: baseline;
    gap: 2px 16px;
    overflow-wrap: anywhere;
  }
  dt {
    min-width: 96px;
  }
  .block {
    grid-column: 1 / -1;
  }
  details[open] > summary {
    margin-bottom: 4px;
  }
  .lines {
    overflow: hidden;
    border: 1px solid var(--line);
    border-radius: var(--radius);
    color: var(--text-3);
  }
  .lines p {
    padding: 0 8px 0 calc(8px + 2ch);
    text-indent: -2ch;
  }
  [data-sign='-'] {
    background: var(--hover);
    color: var(--text-2);
  }
  [data-sign='+'] {
    background: var(--accent-soft);
    color: var(--text);
  }
</style>
