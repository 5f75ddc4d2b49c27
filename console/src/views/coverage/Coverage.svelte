<!-- Where a failure would reach nobody, or lose settings or history. -->
<script lang="ts">
  import { Resource } from '../../api/resource.svelte';
  import Pager from '../../device/Pager.svelte';
  import { fromHome } from '../../format/home';
  import { MINUTE } from '../../format/time';
  import { plural } from '../../format/words';
  import { route } from '../../state/route.svelte';
  import Empty from '../../ui/Empty.svelte';
  import Loaded from '../../ui/Loaded.svelte';
  import Status from '../../ui/Status.svelte';
  import Tabs from '../../ui/Tabs.svelte';
  import Time from '../../ui/Time.svelte';
  import { groupsOf, loadCoverage } from './coverage';
  import Entries from './Entries.svelte';
  import Hole from './Hole.svelte';

  const PAGE = 100;
  const path = $derived(route.params.path ?? '/');
  const show = $derived(route.params.show ?? 'holes');
  const report = new Resource((signal) => loadCoverage({ path }, signal), 5 * MINUTE);
  const labels = $derived(new Map(report.value?.devices.map((device) => [device.path, device.label])));
  const tabs = $derived([
    { id: 'holes', label: 'Holes', count: report.value?.open },
    { id: 'sites', label: 'Sites', count: report.value?.sites.length },
    { id: 'devices', label: 'Devices', count: report.value?.devices.length },
  ]);
  let first = $state(0);
</script>

<div class="view">
  <div class="bar">
    <h1>Coverage</h1>
    {#if path !== '/'}
      <span class="muted clip">{fromHome(path)}</span>
      <a class="link small" href={route.with({ path: undefined })}>Show all</a>
    {/if}
    {#if report.value?.silent}
      <Status word="hole" tone="error" text="{plural(report.value.silent, 'device')} would fail unnoticed" badge />
    {/if}
    {#if report.value?.standby}
      <span class="muted wide-only">{plural(report.value.standby, 'device')} with a standby route</span>
    {/if}
    <span class="grow"></span>
    {#if report.value}<span class="muted wide-only">Checked <Time at={report.value.checked} /></span>{/if}
    <button class="button" onclick={() => report.refresh()}>Check again</button>
  </div>
  <Tabs label="Coverage" {tabs} current={show} link={(id) => route.with({ show: id })} />
  <Loaded from={report}>
    {#snippet children({ holes, sites, devices })}
      {#if show === 'sites'}<Entries entries={sites} noun="Site" />
      {:else if show === 'devices'}<Entries entries={devices} noun="Device" />
      {:else if holes.length}
        {const groups = $derived(groupsOf(holes))}
        <!-- svelte-ignore a11y_no_noninteractive_tabindex (a scrolling region must be reachable by keyboard) -->
        <div class="scroll" role="region" aria-label="Holes" tabindex="0">
          <ul>
            {#each groups.slice(first, first + PAGE) as group, i (i)}<Hole {group} {labels} />{/each}
          </ul>
        </div>
        <Pager bind:first size={PAGE} total={groups.length} />
      {:else}
        <Empty
          icon="coverage"
          title="No holes"
          text="The tabs Sites and Devices show who would be told of each failure, among all that you may see."
        />
      {/if}
    {/snippet}
  </Loaded>
</div>

<style>
  ul {
    margin: 0;
    padding: 0;
    list-style: none;
  }
</style>
