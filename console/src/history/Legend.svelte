<!-- The series of a chart. Clicking one hides it. With `table` it also gives their statistics. -->
<script lang="ts">
  import type { SvelteSet } from 'svelte/reactivity';
  import SortedTable from '../ui/SortedTable.svelte';
  import type { Line } from './draw';
  import { formatted } from './names';
  import { summary } from './series';
  import Swatch from './Swatch.svelte';

  let { lines, hidden, table }: { lines: Line[]; hidden: SvelteSet<string>; table: boolean } = $props();
</script>

{#snippet name(line: Line)}
  <button
    type="button"
    class="row name"
    aria-pressed={!hidden.has(line.name)}
    title={line.name}
    onclick={() => hidden.delete(line.name) || hidden.add(line.name)}
  >
    <Swatch {line} /><span class="clip">{line.name}</span>
  </button>
{/snippet}

{#if table}
  <div class="statistics">
    <SortedTable
      label="Series"
      rows={lines}
      columns={[
        { title: 'Series', by: (r) => r.name },
        { title: 'Min', by: (r) => summary(r).min, class: 'right' },
        { title: 'Mean', by: (r) => (r.unit === 'bool' ? null : summary(r).mean), class: 'right wide-only' },
        { title: 'Max', by: (r) => summary(r).max, class: 'right' },
        { title: 'At the end', by: (r) => summary(r).last, class: 'right wide-only', hint: "Of the chart's last step" },
      ]}
    >
      {#snippet children(line)}
        {const { min, mean, max, last } = $derived(summary(line))}
        <tr>
          <td class="fill">{@render name(line)}</td>
          <td class="right number">{formatted(min, line.unit)}</td>
          <td class="right number wide-only">{formatted(line.unit === 'bool' ? null : mean, line.unit)}</td>
          <td class="right number">{formatted(max, line.unit)}</td>
          <td class="right number wide-only">{formatted(last, line.unit)}</td>
        </tr>
      {/snippet}
    </SortedTable>
  </div>
{:else if lines.length > 1}
  <div class="keys small soft">
    {#each lines as line, i (i)}{@render name(line)}{/each}
  </div>
{/if}

<style>
  .statistics {
    flex: none;
    max-height: min(226px, 40%);
    margin-top: 8px;
    overflow: auto;
    border-top: 1px solid var(--line);
  }
  .statistics .right {
    min-width: 88px;
  }
  tr:last-child > td {
    border-bottom: 0;
  }
  .keys {
    display: flex;
    flex: none;
    flex-wrap: wrap;
    gap: 0 16px;
    max-height: 56px;
    overflow: auto;
    padding: 0 16px 8px;
  }
  .name {
    gap: 6px;
    max-width: 100%;
    height: 24px;
  }
  .name[aria-pressed='false'] {
    color: var(--text-3);
    text-decoration: line-through;
  }
</style>
