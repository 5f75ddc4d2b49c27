<script lang="ts">
  import { onMount, untrack } from 'svelte';
  import { Resource } from '../../api/resource.svelte';
  import { find, isListed } from '../../api/tree';
  import ContextDetail from '../../context/ContextDetail.svelte';
  import Health from '../../context/Health.svelte';
  import { fromHome } from '../../format/home';
  import { parent, title } from '../../format/paths';
  import { useSites } from '../../state/overview.svelte';
  import { preferences } from '../../state/preferences.svelte';
  import { route } from '../../state/route.svelte';
  import Empty from '../../ui/Empty.svelte';
  import Icon from '../../ui/Icon.svelte';
  import SearchField from '../../ui/SearchField.svelte';
  import { kindIcon } from '../../ui/icons';
  import Loaded from '../../ui/Loaded.svelte';
  import VirtualList from '../../ui/VirtualList.svelte';
  import { TreeModel, type Row } from './model.svelte';

  const sites = useSites();
  const tree = new TreeModel();
  const path = $derived(route.params.path);
  const text = $derived(route.params.q ?? '');
  const abnormal = $derived(Boolean(route.params.abnormal));
  const searching = $derived(Boolean(text.trim()) || abnormal);
  const nodes = $derived(new Map(sites.remote.map((site) => [site.path, sites.title(site)])));
  let cursor = $derived(path);
  let visible: Row[] = [];

  const found = new Resource(async (signal) => {
    if (!searching) return undefined;
    return find(
      {
        text,
        status: abnormal ? 'warning,unknown,error,critical,down' : '',
        kind: abnormal ? 'device' : '',
        limit: 1000,
      },
      signal,
    );
  }, 5000);
  const matches = $derived(found.value?.children.filter(isListed).map((child): Row => ({ child, depth: 0 })));

  // A resource runs on a timer, after each change and after a reconnect, which is what the tree needs.
  new Resource(async () => untrack(() => tree.refresh(visible)), 2000);
  onMount(() => void (path || tree.unfold()));
  $effect(() => {
    const selected = path;
    if (selected) untrack(() => void tree.reveal(selected));
  });

  const link = (to: string) => route.to('tree', { path: to, q: text, abnormal: route.params.abnormal });
  const toggle = (at: string) => (tree.isExpanded(at) ? tree.collapse(at) : void tree.expand(at));

  function open({ child }: Row) {
    if (!searching && child.parent && (child.path === path || !tree.isExpanded(child.path))) toggle(child.path);
    route.go(link(child.path));
  }

  function onkey(key: string, { child, depth }: Row): boolean {
    if (searching || !['ArrowLeft', 'ArrowRight'].includes(key)) return false;
    if (tree.isExpanded(child.path) === (key === 'ArrowLeft') && child.parent) toggle(child.path);
    else if (key === 'ArrowLeft' && depth > 0) route.replace(link(parent(child.path)));
    return true;
  }
</script>

<div class={['split', { selected: path }]}>
  <section class="view outline" aria-label="Contexts">
    <div class="bar">
      <h1 class="unseen">Tree</h1>
      <SearchField
        main
        label="Find contexts"
        placeholder="Find by name or label"
        value={text}
        oninput={(e) => route.replace(route.with({ q: e.currentTarget.value }))}
      />
      <button
        class="button"
        aria-pressed={abnormal}
        title="Only devices that are not OK"
        onclick={() => route.replace(route.with({ abnormal: abnormal ? '' : '1' }))}
      >
        Problems
      </button>
    </div>
    <Loaded from={searching ? { value: matches, problem: found.problem } : tree}>
      {#snippet children(rows)}
        {#if rows.length === 0}
          <Empty
            icon="search"
            title={searching ? 'Nothing matches' : 'Nothing to show'}
            text={searching
              ? 'The search covers the names and labels of all tiers.'
              : 'Ask an administrator for the right to view a part of the tree.'}
          />
        {:else}
          <VirtualList
            items={rows}
            key={(row) => row.child.path}
            role="tree"
            label="Context tree"
            height={searching ? 44 : 28}
            bind:cursor
            selected={(row) => row.child.path === path}
            onopen={open}
            onmove={(row) => route.replace(link(row.child.path))}
            {onkey}
            attributes={({ child, depth }) => ({
              'aria-level': depth + 1,
              'aria-expanded': child.parent && !searching ? tree.isExpanded(child.path) : undefined,
            })}
            onwindow={(shown) => tree.extend((visible = shown))}
          >
            {#snippet row({ child, depth })}
              <div class={['line', { stale: child.stale }]} style:padding-left="{8 + depth * 16}px">
                {#if child.parent && !searching}
                  <button class="twist" tabindex="-1" aria-hidden="true" onclick={() => toggle(child.path)}>
                    <Icon name={tree.isExpanded(child.path) ? 'down' : 'right'} size={14} />
                  </button>
                {:else}<span class={['twist', { none: searching }]}></span>{/if}
                <span class="muted row">
                  <Icon name={nodes.has(child.path) ? 'node' : kindIcon(child.kind)} size={14} />
                </span>
                <span class="grow">
                  <span class={['clip name', { node: nodes.has(child.path) }]}>
                    {child.label || nodes.get(child.path) || title(child)}
                  </span>
                  {#if searching}<span class="clip name muted small">{fromHome(child.path)}</span>{/if}
                </span>
                <span class="small"><Health of={child} quiet /></span>
              </div>
            {/snippet}
          </VirtualList>
        {/if}
      {/snippet}
    </Loaded>
    <footer class="row small muted">
      {#if searching}{found.value?.next
          ? 'The first 1,000 matches. Type more to narrow them down.'
          : `${matches?.length ?? 0} found`}
      {:else}<label class="row">
          <input type="checkbox" bind:checked={preferences.systemFolders} />Show system folders
        </label>{/if}
    </footer>
  </section>
  <section class="view detail" aria-label="Selected context">
    {#if path}
      <a class="back link" href={route.with({ path: undefined, tab: undefined })}>‹ Tree</a>
      {#key path}<ContextDetail {path} {link} />{/key}
    {:else}
      <Empty
        icon="tree"
        title="Select a context"
        text="See its live values, settings, functions and events. Use the arrow keys to move, and / to search."
      />
    {/if}
  </section>
</div>

<style>
  .split {
    display: flex;
    flex: 1;
    min-width: 0;
    min-height: 0;
  }
  .outline {
    flex: 0 0 clamp(300px, 32%, 440px);
    border-right: 1px solid var(--line);
  }
  .line {
    display: flex;
    align-items: center;
    gap: 6px;
    height: 100%;
    padding-right: 12px;
  }
  .twist {
    display: grid;
    flex: none;
    place-items: center;
    width: 16px;
    height: 100%;
    color: var(--text-3);
  }
  .twist.none {
    width: 2px;
  }
  .name {
    display: block;
  }
  .node {
    font-weight: 600;
  }
  footer {
    flex: none;
    height: 36px;
    padding: 0 16px;
    border-top: 1px solid var(--line);
  }
  .back {
    display: none;
    padding: 12px 16px 0;
  }
  @media (max-width: 760px) {
    .outline {
      flex: 1;
    }
    .selected .outline,
    .split:not(.selected) .detail {
      display: none;
    }
    .back {
      display: block;
    }
  }
</style>
