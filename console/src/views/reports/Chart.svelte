<!-- A chart of a report. Its numbers are in the report's tables. -->
<script lang="ts">
  import { duration, HOUR } from '../../format/time';
  import type { Chart } from './report';

  let { chart }: { chart: Chart } = $props();

  const isTime = $derived(chart.unit === 'hours');
  function text(value?: number): string {
    if (value === undefined || value === null) return 'no data';
    return isTime ? duration(Math.round(value * HOUR)) : value.toLocaleString('en', { maximumFractionDigits: 3 });
  }
  const heading = $derived(chart.title + (chart.unit && !isTime ? ` (${chart.unit})` : ''));
  const points = $derived(chart.series.flatMap((series) => series.points));
  const totals = $derived(
    chart.categories.map((_, i) => chart.series.reduce((sum, { points }) => sum + (points[i]?.value ?? 0), 0)),
  );
  const values = $derived(chart.form === 'bars' ? totals : points.map((point) => point.value ?? 0));
  const low = $derived(Math.min(0, ...values));
  const high = $derived(Math.max(0, ...values) || (low ? 0 : 1));
  const y = (value: number) => ((high - value) / (high - low)) * 100;
  const x = (i: number) => ((i + 0.5) / chart.categories.length) * 100;
  const width = $derived(Math.min(70 / chart.categories.length, 8));
  const colour = (i: number) => `var(--series-${i + 1})`;
</script>

<figure class="pad stack" aria-label={heading}>
  <h2>{heading}</h2>
  {#if chart.form === 'bars'}
    <div class="bars">
      {#each chart.categories as name, i (i)}
        <span class="clip" title={name}>{name}</span>
        <div class="stacked">
          {#each chart.series as { points }, j (j)}
            <i
              class={{ inexact: points[i]?.inexact }}
              style:--colour={colour(j)}
              style:width="{((points[i]?.value ?? 0) / high) * 100}%"
            ></i>
          {/each}
        </div>
        <span class="number muted">{text(totals[i])}</span>
      {/each}
    </div>
  {:else}
    <div class="plot muted">
      <div class="axis number"><span>{text(high)}</span><span>{text(low)}</span></div>
      <svg role="img" aria-label={heading}>
        {#each chart.series as { points }, j (j)}
          <g style:--colour={colour(j)}>
            {#each points as { value, inexact }, i (i)}
              {const next = $derived(points[i + 1]?.value)}
              {#if value !== undefined}
                <g class={{ inexact }}>
                  <title>{chart.categories[i]}: {text(value)}</title>
                  {#if chart.form === 'columns'}
                    <rect
                      x="{x(i) - width / 2}%"
                      y="{Math.min(y(value), y(0))}%"
                      width="{width}%"
                      height="{Math.max(Math.abs(y(value) - y(0)), 1)}%"
                    />
                  {:else}
                    {#if next !== undefined}<line x1="{x(i)}%" y1="{y(value)}%" x2="{x(i + 1)}%" y2="{y(next)}%" />{/if}
                    <circle cx="{x(i)}%" cy="{y(value)}%" r="2.5" />
                  {/if}
                </g>
              {/if}
            {/each}
          </g>
        {/each}
      </svg>
      <div class="ends"><span>{chart.categories[0]}</span><span>{chart.categories.at(-1)}</span></div>
    </div>
  {/if}
  <figcaption class="hint">
    {#each chart.series.length > 1 ? chart.series : [] as { name }, j (j)}
      <span><i style:--colour={colour(j)}></i> {name}</span>
    {/each}
    {#if points.some((point) => point.inexact)}<span><i class="inexact"></i> Estimated or incomplete</span>{/if}
  </figcaption>
</figure>

<style>
  figure {
    margin: 0;
  }
  .bars {
    display: grid;
    grid-template-columns: fit-content(35%) 1fr auto;
    gap: 4px 12px;
    align-items: center;
  }
  .stacked {
    display: flex;
  }
  i {
    display: inline-block;
    width: 10px;
    height: 10px;
    background: var(--colour);
  }
  i.inexact {
    outline: 1px dashed var(--warning-mark);
    background: var(--warning-soft);
  }
  .plot {
    display: grid;
    grid-template-columns: auto 1fr;
    gap: 4px 8px;
  }
  .axis,
  .ends {
    display: flex;
    justify-content: space-between;
  }
  .axis {
    flex-direction: column;
    text-align: right;
  }
  .ends {
    grid-column: 2;
  }
  svg {
    width: 100%;
    height: 160px;
    overflow: visible;
    border-block: 1px solid var(--line);
  }
  g {
    fill: var(--colour);
  }
  g.inexact {
    fill: var(--warning-soft);
    stroke: var(--warning-mark);
    stroke-dasharray: 3 2;
  }
  line {
    stroke: var(--colour);
    stroke-width: 1.5;
  }
  figcaption {
    display: flex;
    flex-wrap: wrap;
    gap: 4px 16px;
  }
</style>
