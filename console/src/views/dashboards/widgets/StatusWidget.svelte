<!-- A tile for each site below a path, or else for each context directly in it. -->
<script lang="ts">
  import { Resource } from '../../../api/resource.svelte';
  import { children as list, isListed } from '../../../api/tree';
  import type { Child } from '../../../api/types';
  import Health from '../../../context/Health.svelte';
  import { join, title, within } from '../../../format/paths';
  import { isAbnormal, toneOf } from '../../../format/tones';
  import { statusOf, useSites } from '../../../state/overview.svelte';
  import { route } from '../../../state/route.svelte';
  import Empty from '../../../ui/Empty.svelte';
  import Loaded from '../../../ui/Loaded.svelte';
  import Status from '../../../ui/Status.svelte';
  import { resolve, type Widget } from '../model';
  import { useBoard } from '../values.svelte';

  let { widget }: { widget: Widget } = $props();

  const [board, sites] = [useBoard(), useSites()];
  const path = $derived(resolve(board.root, widget.path ?? '/'));
  const below = $derived(sites.remote.filter((site) => site.path !== path && within(site.path, path)));
  const ofSites = $derived(below.length > 0);
  const folder = $derived(sites.all.some((site) => site.path === path) ? join(path, 'devices') : path);
  const page = new Resource(
    async (signal) => (ofSites ? { children: [] } : list(folder, { limit: 200 }, signal)),
    3000,
  );
  const tiles = $derived.by((): Child[] =>
    ofSites
      ? below.map((site) => ({
          path: site.path,
          label: sites.title(site),
          status: statusOf(site),
          stale: site.stale,
          down: site.down,
        }))
      : (page.value?.children.filter(isListed) ?? []),
  );
  const problem = $derived(ofSites ? sites.problem : page.problem);
</script>

<Loaded from={{ value: page.value && tiles, problem }}>
  {#if tiles.length}
    <div class="tiles scroll">
      {#each tiles as tile (tile.path)}
        {const tone = $derived(
          tile.stale && tile.status !== 'maintenance' ? 'unknown' : toneOf(tile.status ?? 'unknown'),
        )}
        <a
          class={['tile', { abnormal: isAbnormal(tone), stale: tile.stale || problem }]}
          data-tone={tone}
          title={title(tile)}
          href={route.panel({ context: tile.path })}
        >
          <span class="clip name">{title(tile)}</span><span class="small row">
            <!-- A site that is itself down is stale, so this "down" must come from one of the site's links. -->
            {#if ofSites && !tile.stale && tile.status === 'down' && !tile.down}<Status word="down" text="Link down" />
            {:else if tile.status === 'maintenance'}<Status word="none" text="In maintenance" />
            {:else}<Health of={tile} />{/if}
          </span>
        </a>
      {/each}
      {#if page.value && 'next' in page.value && page.value.next}<p class="hint">These are the first 200.</p>{/if}
    </div>
  {:else}<Empty icon="folder" title="Nothing here yet" />{/if}
</Loaded>

<style>
  .tiles {
    display: grid;
    grid-template-columns: repeat(auto-fill, minmax(min(136px, 100%), 1fr));
    grid-auto-rows: minmax(48px, 1fr);
    gap: 8px;
    padding: 0 12px 12px;
  }
  .tile {
    display: flex;
    flex-direction: column;
    justify-content: center;
    min-width: 0;
    max-height: 96px;
    padding: 0 10px;
    border: 1px solid var(--line);
    border-radius: var(--radius);
    background-color: var(--sunken);
  }
  .tile:hover {
    border-color: var(--line-strong);
  }
  .name {
    font-weight: 500;
  }
  .tile.abnormal {
    border-color: color-mix(in srgb, var(--tone-mark) 55%, transparent);
    background-color: var(--tone-soft);
  }
</style>
