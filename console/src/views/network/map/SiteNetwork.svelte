<!-- The map of one site's network, and its busiest ports. -->
<script lang="ts">
  import { Resource } from '../../../api/resource.svelte';
  import { find } from '../../../api/tree';
  import SitePicker from '../../../forms/SitePicker.svelte';
  import { useSites } from '../../../state/overview.svelte';
  import { route } from '../../../state/route.svelte';
  import { session } from '../../../state/session.svelte';
  import Empty from '../../../ui/Empty.svelte';
  import Icon from '../../../ui/Icon.svelte';
  import Loaded from '../../../ui/Loaded.svelte';
  import Status from '../../../ui/Status.svelte';
  import Time from '../../../ui/Time.svelte';
  import Cabling from './Cabling.svelte';
  import Ports from './Ports.svelte';

  const sites = useSites();
  /** Until the user chooses a site, it is the first that has an SNMP device. */
  const first = new Resource(
    async (signal) => (await find({ kind: 'snmp', limit: 1 }, signal)).children[0]?.path ?? '/',
  );
  const path = $derived(route.params.site ?? sites.of(first.value ?? '/')?.path ?? '/');
  const site = $derived(sites.all.find((one) => one.path === path));
  const alone = $derived(route.params.ports === 'hidden');
  const name = $derived(path === '/' ? session.nodeName : site?.name);
</script>

<div class="view">
  <h1 class="unseen">Cables</h1>
  <Loaded from={sites}>
    <Loaded from={first}>
      <div class="bar">
        <SitePicker
          bind:site={() => path, (site) => route.replace(route.with({ site, context: undefined }))}
          label="Site"
          root="{sites.titleOf(session.nodeName)} (this node)"
          inline
        />
        {#if site?.stale}
          <span class="row" role="status">
            <Status word="unreachable" /><span class="muted">
              for <Time at={site.stale} bare />. This was last known.
            </span>
          </span>
        {/if}
        <span class="grow"></span>
        <button
          class="button"
          aria-pressed={alone}
          onclick={() => route.replace(route.with({ ports: alone ? undefined : 'hidden' }))}
        >
          <Icon name="fit" />Map only
        </button>
      </div>
      {#if name}
        {#key path}<div class={['halves', { alone }]}>
            <Cabling {path} {name} />{#if !alone}<Ports {path} {name} />{/if}
          </div>{/key}
      {:else}
        <Empty
          icon="search"
          title="Not found"
          text="This site does not exist, or you do not have the right to see it."
        />
      {/if}
    </Loaded>
  </Loaded>
</div>

<style>
  .halves {
    display: grid;
    flex: 1;
    grid-template: minmax(0, 1fr) / minmax(0, 1fr) 500px;
    min-height: 0;
  }
  .halves > :global(:nth-child(2)) {
    border-left: 1px solid var(--line);
  }
  .halves.alone {
    grid-template: minmax(0, 1fr) / minmax(0, 1fr);
  }
  @media (max-width: 1200px) {
    .halves {
      grid-template: 60dvh 70dvh / minmax(0, 1fr);
      overflow-y: auto;
    }
    .halves > :global(:nth-child(2)) {
      border-top: 1px solid var(--line);
      border-left: 0;
    }
  }
</style>
