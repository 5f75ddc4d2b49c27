<!-- The checks of a row, a device, a folder or several sites, problems first. -->
<script lang="ts">
  import { untrack } from 'svelte';
  import { Resource } from '../../api/resource.svelte';
  import { within } from '../../format/paths';
  import { capital, plural } from '../../format/words';
  import { useCheckNodes } from '../../state/checks.svelte';
  import { useSites } from '../../state/overview.svelte';
  import Empty from '../../ui/Empty.svelte';
  import Icon from '../../ui/Icon.svelte';
  import SearchField from '../../ui/SearchField.svelte';
  import Loaded from '../../ui/Loaded.svelte';
  import { Sort } from '../../ui/sort.svelte';
  import Status from '../../ui/Status.svelte';
  import { accept, mayAccept } from './accept';
  import { isAcceptable, isProblem, listChecks, nameOf, partOf, PROBLEMS, type Check } from './checks';
  import CheckTable from './CheckTable.svelte';

  let { path }: { path: string } = $props();

  const PAGE = 100;
  const [sites, all] = [useSites(), useCheckNodes()];
  let filter = $state('');
  let first = $state(0);
  const sort = new Sort(() => {
    first = 0;
    if (!listing.value?.complete) listing.refresh();
  });

  const nodes = $derived(all.at(path));
  const unreachable = $derived(sites.unreachable.filter((site) => within(site.path, path) || site === sites.of(path)));
  const asked = $derived(nodes.filter((node) => !sites.of(node.root)?.stale));
  const without = $derived(
    sites.all.filter((s) => within(s.path, path) && s.devices && !s.stale && !nodes.some((n) => n.root === s.path)),
  );

  const words = $derived(filter.toLowerCase().split(/\s+/).filter(Boolean));
  function matches(check: Check): boolean {
    if (words.length === 0) return true;
    const where = check.path.slice(check.node.root.length);
    const text = `${check.state} ${check.check} ${nameOf(check)} ${check.label} ${where} ${check.overrides && 'override'}`;
    return words.every((word) => text.toLowerCase().includes(word));
  }
  /** A sorted table needs all checks, since any of them may belong on its first page. */
  const enough = (checks: Check[]) => !sort.column && checks.filter(matches).length > first + PAGE;

  const identity = $derived(asked.map((node) => node.path).join(' '));
  const listing = new Resource((signal) => {
    void identity; // a site that becomes unreachable takes its checks with it at once
    return untrack(() => listChecks(asked, path, enough, signal));
  }, 5000);

  const checks = $derived(listing.value?.checks ?? []);
  const shown = $derived(checks.filter(matches));
  const problems = $derived(checks.filter(isProblem));
  const searching = $derived(listing.value?.complete === false && shown.length <= first + PAGE);
  $effect(() => {
    void [words, first];
    untrack(() => searching && listing.refresh());
  });
  $effect(() => {
    if (listing.value?.complete && first >= shown.length) first = 0;
  });

  const gaps = $derived([
    ...unreachable.map((site) => `${sites.title(site)} cannot be reached.`),
    ...without.map((site) => `You cannot see the /checks of ${sites.title(site)}.`),
    ...(listing.value?.failed ?? []).map(
      ({ root, reason }) => `${sites.title(sites.of(root)) || root}: ${capital(reason)}.`,
    ),
  ]);
  const only = $derived(nodes.length === 1 ? nodes[0] : undefined);
</script>

<Loaded from={all.value ? listing : { value: undefined, problem: all.problem }}>
  {#snippet children({ complete, unwatched })}
    {#if checks.length === 0 && gaps.length}
      <Empty icon="offline" title="The state of these checks is unknown" text={gaps.join(' ')} />
    {:else if nodes.length === 0}
      <Empty
        icon="info"
        title="No checks can be shown"
        text="The export of this device's node, or your rights, leave out its /checks."
      />
    {:else if checks.length === 0}
      <Empty
        icon="info"
        title="No checks apply here"
        text="Checks come with a device's driver and profiles. To set a limit on any other value, define an alert."
      />
    {:else}
      <div class="bar">
        <SearchField
          label="Filter checks"
          placeholder="Filter checks"
          bind:value={filter}
          oninput={() => (first = 0)}
        />
        {#each PROBLEMS as state (state)}
          {const count = $derived(problems.filter((check) => check.state === state).length)}
          {#if count}<Status word={state} text="{count.toLocaleString('en')} {state}" badge />{/if}
        {/each}
        {#if problems.length + gaps.length === 0}<span class="muted">No problems</span>{/if}
        {#if only && mayAccept(only, partOf(only, path)) && problems.filter(isAcceptable).length > 1}
          <button class="button" onclick={() => accept(only, partOf(only, path))}>Accept all…</button>
        {/if}
      </div>
      {#if gaps.length}
        <div class="notice stale" data-tone="unknown" role="status">
          <Icon name="offline" />
          <p class="toned">
            <strong>The checks of {plural(gaps.length, 'node')} are missing.</strong>
            {gaps.join(' ')}
          </p>
        </div>
      {/if}
      {#if unwatched}<p class="hint unwatched">Not watched on this device: {unwatched}.</p>{/if}
      {#if shown.length > first}
        {#key filter}<CheckTable checks={shown} {path} {sort} {first} limit={PAGE} partial={!complete} />{/key}
      {:else}
        <Empty icon="search" title={searching ? 'Searching…' : 'No checks match'} />
      {/if}
      {#if shown.length > PAGE || searching}
        <footer class="row">
          <span class="grow muted number" role="status">
            {#if searching}Loading more…
            {:else}
              {(first + 1).toLocaleString('en')}–{Math.min(first + PAGE, shown.length).toLocaleString('en')} of
              {complete ? '' : 'at least'}
              {shown.length.toLocaleString('en')}
            {/if}
          </span>
          <button class="button" disabled={first === 0} onclick={() => (first -= PAGE)}>Previous</button>
          <button class="button" disabled={shown.length <= first + PAGE} onclick={() => (first += PAGE)}>Next</button>
        </footer>
      {/if}
    {/if}
  {/snippet}
</Loaded>

<style>
  .notice {
    flex: none;
    max-height: 25%;
    overflow: auto;
    margin: 8px 16px;
  }
  .unwatched {
    flex: none;
    padding: 6px 16px;
  }
  footer {
    flex: none;
    padding: 8px 16px;
    border-top: 1px solid var(--line);
  }
</style>
