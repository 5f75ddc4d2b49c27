<!-- Puts a chart from Explore on a dashboard. -->
<script lang="ts">
  import { Resource } from '../../api/resource.svelte';
  import { describe, find } from '../../api/tree';
  import { title } from '../../format/paths';
  import { route } from '../../state/route.svelte';
  import { session } from '../../state/session.svelte';
  import Dialog from '../../ui/Dialog.svelte';
  import Empty from '../../ui/Empty.svelte';
  import Loaded from '../../ui/Loaded.svelte';
  import { dashboardOf, saveWidgets, stored, type Widget } from './model';

  let { widget, close }: { widget: Widget; close: () => void } = $props();

  // A query would select other series at another node.
  const offered = new Resource(async (signal) =>
    (await find({ kind: 'dashboard', limit: 1000 }, signal)).children.filter(
      (child) => session.can(child.path, 'configure') && !(widget.query && child.via?.length),
    ),
  );
  let chosen = $state<string>();
  let name = $state('');
  const path = $derived(chosen ?? offered.value?.[0]?.path ?? '');

  async function add() {
    const { context, root, widgets } = dashboardOf(await describe(path));
    const variables = widget.variables?.map((address) => stored(root, address));
    await saveWidgets(context, [...widgets, { ...widget, title: name || undefined, variables }]);
    close();
    route.go(route.to('dashboards', { path }));
  }
</script>

<Dialog help="kind/dashboard" title="Add to a dashboard" submit="Add" onsubmit={add} disabled={!path} {close}>
  <label class="field"><span>Title</span><input class="input" bind:value={name} /></label>
  <Loaded from={offered}>
    {#snippet children(all)}
      {#if all.length}
        <label class="field">
          <span>Dashboard</span>
          <select class="input" bind:value={() => path, (one) => (chosen = one)}>
            {#each all as one (one.path)}<option value={one.path}>{title(one)}</option>{/each}
          </select>
        </label>
      {:else}
        <Empty icon="dashboards" title="There is none that you may change" text="Create one under Dashboards first." />
      {/if}
    {/snippet}
  </Loaded>
</Dialog>
