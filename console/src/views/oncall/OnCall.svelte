<!-- Who is on call for each rota of all tiers, and the calendar of one of them. -->
<script lang="ts">
  import { Readings } from '../../api/readings.svelte';
  import { Resource } from '../../api/resource.svelte';
  import { openDialog } from '../../state/overlays.svelte';
  import { route } from '../../state/route.svelte';
  import { session } from '../../state/session.svelte';
  import Empty from '../../ui/Empty.svelte';
  import Icon from '../../ui/Icon.svelte';
  import Loaded from '../../ui/Loaded.svelte';
  import ContactDialog from './ContactDialog.svelte';
  import Rota from './Rota.svelte';
  import RotaCard from './RotaCard.svelte';
  import RotaDialog from './RotaDialog.svelte';
  import { loadRotas } from './schedule';

  const rotas = new Resource(loadRotas, 10_000);
  const readings = new Readings(() => rotas.value?.map((rota) => rota.path) ?? []);
  const chosen = $derived(rotas.value?.find((rota) => !route.params.rota || rota.path === route.params.rota));
</script>

<div class="view">
  <div class="bar">
    <h1 class="grow">On-call</h1>
    <button class="button" onclick={() => openDialog(ContactDialog, {})}><Icon name="user" />Your addresses</button>
    {#if session.canAnywhere('configure')}
      <button class="button" onclick={() => openDialog(RotaDialog, {})}><Icon name="add" />Add rota</button>
    {/if}
  </div>
  <Loaded from={rotas}>
    {#snippet children(all)}
      {#if all.length === 0}
        <Empty
          icon="oncall"
          title="No rotas"
          text="A rota says who is on call when. Switch on Personal for a channel, have users enter their addresses, add a rota, and name it in a route."
        />
      {:else}
        <div class="scroll pad layout">
          <nav aria-label="Rotas">
            {#each all as rota (rota.path)}<RotaCard {rota} {readings} chosen={rota === chosen} />{/each}
          </nav>
          {#if chosen}
            <Rota rota={chosen} />
          {:else}
            <Empty icon="search" title="Not found" text="The rota does not exist, or you may not see it." />
          {/if}
        </div>
      {/if}
    {/snippet}
  </Loaded>
</div>

<style>
  .layout {
    display: grid;
    grid-template-columns: 280px minmax(0, 1fr);
    grid-auto-rows: max-content;
    align-items: start;
    gap: 24px;
  }
  nav {
    display: grid;
    gap: 8px;
  }
  @media (max-width: 900px) {
    .layout {
      grid-template-columns: minmax(0, 1fr);
      gap: 16px;
    }
    nav {
      grid-auto-columns: minmax(240px, 1fr);
      grid-auto-flow: column;
      overflow-x: auto;
    }
  }
</style>
