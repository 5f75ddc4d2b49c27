<!-- The cables of a device, as it and its neighbours report them by LLDP or CDP. -->
<script lang="ts">
  import { send } from '../api/http';
  import { Resource } from '../api/resource.svelte';
  import { natural } from '../format/order';
  import { capital } from '../format/words';
  import { labelOf } from '../state/labels.svelte';
  import Empty from '../ui/Empty.svelte';
  import Icon from '../ui/Icon.svelte';
  import Loaded from '../ui/Loaded.svelte';
  import SortedTable from '../ui/SortedTable.svelte';
  import Status from '../ui/Status.svelte';

  let { path, stale, link }: { path: string; stale: boolean; link: (path: string) => string } = $props();

  type Cable = Record<
    'a' | 'a_port' | 'a_interface' | 'b' | 'b_port' | 'b_interface' | 'state' | 'protocols',
    string
  > & {
    b_monitored: boolean;
  };
  interface Report {
    cables: Cable[];
    sites: { state: string; detail: string }[];
  }

  /** A cable with this device as its end a. */
  const turned = (c: Cable): Cable =>
    c.a === path
      ? c
      : {
          ...c,
          a: c.b,
          a_port: c.b_port,
          a_interface: c.b_interface,
          b: c.a,
          b_port: c.a_port,
          b_interface: c.a_interface,
        };

  const report = new Resource(async (signal) => {
    const { cables, sites }: Report = await (await send('GET', 'v1/neighbours', { query: { path }, signal })).json();
    return {
      cables: cables.map(turned).sort((x, y) => natural(x.a_port, y.a_port)),
      // The heading already says that a site is unreachable.
      notes: sites.filter((site) => site.detail && site.state !== 'stale'),
    };
  }, 10_000);
</script>

{#snippet port(name: string, row: string)}
  {#if row}<a href={link(row)}>{name}</a>{:else}{name || '–'}{/if}
{/snippet}

<Loaded from={report}>
  {#snippet children({ cables, notes })}
    {#if cables.length}
      <div class="scroll">
        <SortedTable
          label="Cables"
          rows={cables}
          key={(r) => `${r.a_port} ${r.b} ${r.b_port}`}
          columns={[
            { title: 'Port', by: (r) => r.a_port },
            { title: 'Neighbour', by: (r) => `${r.b_monitored ? labelOf(r.b) : r.b} ${r.b_port}` },
            { title: 'State', by: (r) => r.state },
            { title: 'Protocol', by: (r) => r.protocols, class: 'wide-only' },
          ]}
        >
          {#snippet children(cable)}
            {const state = $derived(stale ? 'stale' : cable.state)}
            <tr class={{ stale: state !== 'seen' }}>
              <th scope="row">{@render port(cable.a_port, cable.a_interface)}</th>
              <td class="prose">
                {#if cable.b_monitored}<a class="link" href={link(cable.b)}>
                    {labelOf(cable.b)}
                  </a>{:else}{cable.b}{/if}
                <span class="soft port">{@render port(cable.b_port, cable.b_interface)}</span>
                {#if !cable.b_monitored}<span class="badge">Not monitored</span>{/if}
              </td>
              <td title={state === 'remembered' ? 'No device that answers reports this cable now' : undefined}>
                <Status word={state} tone={state === 'seen' ? 'normal' : 'unknown'} />
              </td>
              <td class="muted wide-only">{cable.protocols.toUpperCase().replace(',', ', ')}</td>
            </tr>
          {/snippet}
        </SortedTable>
      </div>
    {:else}
      <Empty
        icon="network"
        title="No neighbours are known"
        text="A cable appears once this device or its neighbour reports it by LLDP or CDP."
      />
    {/if}
    {#each notes as { state, detail }, i (i)}
      <div class="notice" data-tone={state === 'ok' ? 'normal' : 'unknown'}>
        <Icon name="info" />
        <p>{capital(detail)}</p>
      </div>
    {/each}
  {/snippet}
</Loaded>

<style>
  .scroll td.prose {
    min-width: 120px;
    padding-block: 4px;
  }
  .port {
    margin-inline: 4px;
  }
  a:hover {
    text-decoration: underline;
  }
  .notice {
    flex: none;
    margin: 8px 16px 16px;
  }
</style>
