<script lang="ts">
  import { valueKey } from '../../format/order';
  import { caption } from '../../format/words';
  import { route } from '../../state/route.svelte';
  import type { Column } from '../../ui/sort.svelte';
  import SortedTable from '../../ui/SortedTable.svelte';
  import Chart from './Chart.svelte';
  import type { Report, Section } from './report';

  let { report }: { report: Report } = $props();

  const SHOWN = 500;
  const problems = $derived([...(report.missing ?? []), ...(report.warnings ?? [])]);
  const labels = $derived(new Map(Object.entries(report.labels ?? {})));
  const labelled = (text: string) => text.replace(/\/[^\s,()]*[^\s,().:]/g, (path) => labels.get(path) ?? path);
  const PATHS = ['path', 'counter', 'about', 'definition', 'parent'];
  const size = (value: unknown) => (typeof value === 'number' ? Math.max(value, 0) : 0);
  const largest = ({ columns, rows }: Section) =>
    columns.map((_, i) => rows.reduce((most, row) => Math.max(most, size(row.values[i])), Number.MIN_VALUE));
  const columnsOf = (section: Section) =>
    section.columns.flatMap(({ name, unit, numeric, bar }, i): Column<Section['rows'][number]>[] => [
      {
        title: caption(name) + (unit ? ` (${unit})` : ''),
        by: ({ values, texts }) => (PATHS.includes(name) && labels.get(texts[i] ?? '')) || valueKey(values[i]),
        class: numeric ? 'right' : undefined,
        hint: name,
      },
      ...(bar ? [{ title: 'Bar' }] : []),
    ]);
</script>

<div class="pad stack">
  <p class="muted">{report.subtitle}</p>
  {#if problems.length}
    <div class="notice" data-tone="warning" role="status">
      <div>
        <strong>Incomplete</strong>
        {#each problems as problem, i (i)}<p>{labelled(problem)}</p>{/each}
      </div>
    </div>
  {/if}
  {#if report.figures}
    <dl>
      {#each report.figures as { label, value }, i (i)}
        <div>
          <dt class="muted">{label}</dt>
          <dd class="number">{value}</dd>
        </div>
      {/each}
    </dl>
  {/if}
</div>
{#each report.charts ?? [] as chart, i (i)}<Chart {chart} />{/each}
{#each report.tables as section (section.title)}
  {const scale = $derived(largest(section))}
  {#if report.tables.length > 1}<h2 class="pad">{section.title}</h2>{/if}
  <!-- svelte-ignore a11y_no_noninteractive_tabindex (a scrolling region must be reachable by keyboard) -->
  <div class="across" role="region" aria-label={section.title} tabindex="0">
    <SortedTable rows={section.rows} limit={SHOWN} empty="No rows" columns={columnsOf(section)}>
      {#snippet children({ values, texts, flagged })}
        <tr class={{ flagged }} data-tone={flagged ? 'warning' : undefined}>
          {#each section.columns as { name, numeric, bar }, i (i)}
            <td class={{ right: numeric, number: numeric }}>
              {#if PATHS.includes(name) && texts[i]?.startsWith('/')}
                <a href={route.panel({ context: texts[i].split(':')[0] })} title={texts[i]}>
                  {labels.get(texts[i]) ?? texts[i]}
                </a>
              {:else}{texts[i] || '–'}{/if}
            </td>
            {#if bar}<td><i style:width="{(size(values[i]) / (scale[i] ?? 1)) * 120}px"></i></td>{/if}
          {/each}
        </tr>
      {/snippet}
    </SortedTable>
  </div>
  {#if section.rows.length > SHOWN}
    <p class="pad muted">The first {SHOWN} of {section.rows.length} rows. A download has all of them.</p>
  {/if}
{/each}
<div class="pad">
  {#each [...(report.notes ?? []), report.origin] as note, i (i)}<p class="hint">{note}</p>{/each}
</div>

<style>
  dl {
    display: flex;
    flex-wrap: wrap;
    gap: 12px 40px;
  }
  dd {
    font-size: 20px;
    font-weight: 600;
  }
  .notice p {
    overflow-wrap: anywhere;
  }
  .across {
    overflow-x: auto;
  }
  .flagged {
    background: var(--tone-soft);
  }
  i {
    display: block;
    height: 8px;
    border-radius: 2px;
    background: var(--text-3);
  }
</style>
