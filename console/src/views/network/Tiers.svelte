<!-- The nodes as an organisation chart. Nodes with nothing below them are stacked, which keeps
     hundreds of sites readable. -->
<script lang="ts">
  import type { Site } from '../../api/types';
  import { isAbnormal, toneOf } from '../../format/tones';
  import { plural } from '../../format/words';
  import { statusOf, useSites } from '../../state/overview.svelte';
  import { route } from '../../state/route.svelte';
  import Mark from '../../ui/Mark.svelte';
  import Time from '../../ui/Time.svelte';

  const sites = useSites();
  let [width, height, chartWidth, chartHeight] = $state([0, 0, 0, 0]);

  const key = (site: Site, hops?: number) => site.via?.slice(0, hops).join(' ') ?? '';
  const known = $derived(new Set(sites.all.map((site) => key(site))));
  /** A user who sees some sites may not see the tiers above them. Those sites are then at the top. */
  const isTop = (site: Site) => !site.via?.length || !known.has(key(site, -1));
  const below = $derived(
    Map.groupBy(
      sites.all.filter((site) => !isTop(site)),
      (site) => key(site, -1),
    ),
  );
  /** Nobody scrolls a wall display, so there the chart shrinks until it fits. */
  const minScale = $derived(route.params.wall ? 0 : 0.75);
  const scale = $derived(Math.max(minScale, Math.min(1, (width - 24) / chartWidth, (height - 24) / chartHeight)) || 1);

  function holds(site: Site): string {
    const nodes = below.get(key(site))?.length ?? 0;
    return [nodes && `${plural(nodes, 'node')} below`, (site.devices || !nodes) && plural(site.devices, 'device')]
      .filter(Boolean)
      .join(' · ');
  }

  function stacks(leaves: Site[], spread: boolean): Site[][] {
    const size = Math.max(spread ? Math.ceil(leaves.length / 3) : 5, Math.ceil(Math.sqrt(leaves.length)));
    return Array.from({ length: Math.ceil(leaves.length / size) }, (_, i) => leaves.slice(i * size, (i + 1) * size));
  }
</script>

{#snippet card(site: Site)}
  {const status = $derived(statusOf(site))}
  {const tone = $derived(site.stale && status !== 'maintenance' ? 'unknown' : toneOf(status))}
  {const alerts = $derived(site.alerts - (site.in_maintenance ?? 0))}
  <a
    class={['site', { abnormal: isAbnormal(tone), stale: site.stale }]}
    data-tone={tone}
    href={route.panel({ context: site.path })}
  >
    <Mark {tone} label={site.stale ? 'unreachable' : status} />
    <strong class="clip" title={site.name}>{sites.title(site)}</strong>
    <span class={['small clip', { toned: isAbnormal(tone) }]}>
      {#if site.stale}{status === 'maintenance' ? 'In maintenance · unreachable' : 'Unreachable'} for <Time
          at={site.stale}
          bare
        />
      {:else}{[
          status === 'maintenance' && 'In maintenance',
          site.down && `${site.down} down`,
          site.unknown && `${site.unknown} unknown`,
          alerts && plural(alerts, 'alert'),
          status !== 'maintenance' && site.in_maintenance && `${plural(site.in_maintenance, 'alert')} in maintenance`,
        ]
          .filter(Boolean)
          .join(' · ') || holds(site)}{/if}
    </span>
  </a>
{/snippet}

{#snippet tier(site: Site)}
  {const children = $derived(below.get(key(site)) ?? [])}
  {const branches = $derived(children.filter((child) => below.has(key(child))))}
  {@render card(site)}
  {#if children.length}
    <ul class="branches">
      {#each branches as child (key(child))}<li>{@render tier(child)}</li>{/each}
      {#each stacks( children.filter((child) => !below.has(key(child))), isTop(site) && branches.length === 0 ) as stack (stack[0] && key(stack[0]))}
        <li>
          <div class={{ group: stack.length > 1 }}>
            {#each stack as leaf (key(leaf))}{@render card(leaf)}{/each}
          </div>
        </li>
      {/each}
    </ul>
  {/if}
{/snippet}

<div class="frame scroll" bind:clientWidth={width} bind:clientHeight={height}>
  <div class="fit" style:width="{chartWidth * scale}px" style:height="{chartHeight * scale}px">
    <div class="chart" style:scale bind:offsetWidth={chartWidth} bind:offsetHeight={chartHeight}>
      {#each sites.all.filter(isTop) as site (key(site))}<div class="top">{@render tier(site)}</div>{/each}
    </div>
  </div>
</div>

<style>
  .frame {
    display: flex;
    padding: 11px;
    background: radial-gradient(var(--line) 1px, transparent 1px) 0 0 / 16px 16px;
  }
  .fit {
    flex: none;
    margin: auto;
    overflow: clip;
  }
  .chart {
    display: flex;
    gap: 16px;
    width: max-content;
    transform-origin: 0 0;
  }
  .top,
  li {
    display: flex;
    flex-direction: column;
    align-items: center;
  }
  .site {
    display: grid;
    grid-template-columns: 12px minmax(0, 1fr);
    align-items: center;
    column-gap: 8px;
    width: 212px;
    padding: 7px 10px 9px;
    border: 1px solid var(--line-strong);
    border-radius: 8px;
    background-color: var(--raised);
  }
  .site:hover {
    border-color: var(--accent);
  }
  .site.abnormal {
    border-color: color-mix(in srgb, var(--tone-mark) 60%, transparent);
    background-color: var(--tone-soft);
  }
  .site.stale {
    border-style: dashed;
    color: var(--text-2);
  }
  .site span {
    grid-column: 2;
  }
  .site span:not(.toned) {
    color: var(--text-3);
  }
  .group {
    display: grid;
    gap: 6px;
    padding: 6px;
    border: 1px solid var(--line);
    border-radius: 12px;
    background: var(--sunken);
  }

  /* The connectors: down from the parent, along its children, and down to each. */
  .branches {
    position: relative;
    display: flex;
    padding-top: 14px;
  }
  li {
    position: relative;
    padding: 14px 8px 0;
  }
  .branches::before,
  li::before {
    position: absolute;
    top: 0;
    left: 50%;
    height: 14px;
    border-left: 1px solid var(--neutral);
    content: '';
  }
  li::after {
    position: absolute;
    inset: 0 0 auto;
    border-top: 1px solid var(--neutral);
    content: '';
  }
  li:first-child::after {
    left: 50%;
  }
  li:last-child::after {
    right: 50%;
  }
</style>
