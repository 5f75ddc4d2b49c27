<!-- The built-in alert definitions of a node, each with a sentence that says when it raises an alert. -->
<script lang="ts">
  import { allPages } from '../../api/paged.svelte';
  import { Readings } from '../../api/readings.svelte';
  import { Resource } from '../../api/resource.svelte';
  import { children as list } from '../../api/tree';
  import type { Child } from '../../api/types';
  import { stateKey } from '../../format/order';
  import { base } from '../../format/paths';
  import { parseDuration } from '../../format/time';
  import { caption } from '../../format/words';
  import { route } from '../../state/route.svelte';
  import Loaded from '../../ui/Loaded.svelte';
  import SortedTable from '../../ui/SortedTable.svelte';
  import Status from '../../ui/Status.svelte';
  import { describedAs, isBuiltIn } from './builtIn';

  let { folder }: { folder: string } = $props();

  const all = new Resource((signal) => allPages((query) => list(folder, query, signal)), 30_000);
  const readings = new Readings(() => all.value?.children.flatMap((c) => (c.kind === 'alert' ? [c.path] : [])) ?? []);
  const setting = ({ path }: Child, name: string) => readings.get(path, name)?.value;
  const nameOf = (child: Child) => child.label || caption(base(child.path));

  const rows = $derived(all.value?.children.filter((child) => isBuiltIn(child, setting(child, 'builtin'))) ?? []);
  const wordsOf = (child: Child) => describedAs(base(child.path), (name) => setting(child, name));
  const columns = [
    { title: 'Alert', by: nameOf },
    { title: 'Raised when', by: (child: Child) => wordsOf(child).when },
    { title: 'Severity', by: (child: Child) => stateKey(wordsOf(child).severity), class: 'wide-only' },
    { title: 'Delay', by: (child: Child) => parseDuration(String(setting(child, 'delay') ?? '')), class: 'wide-only' },
  ];
</script>

<Loaded from={all}>
  <div class="scroll">
    <SortedTable {rows} key={(row) => row.path} {columns} empty="This node has no built-in alerts that you may see.">
      {#snippet children(child)}
        {const link = $derived(route.panel({ context: child.path }))}
        {const words = $derived(wordsOf(child))}
        <tr
          class={['opens', { stale: child.stale, selected: child.path === route.params.context }]}
          onclick={() => route.go(link)}
        >
          <th scope="row">
            <a href={link}>{nameOf(child)}</a>
            {#if setting(child, 'enabled') === false}<Status word="disabled" text="Switched off" />{/if}
          </th>
          <td class="sentence soft">{words.when}</td>
          <td class="wide-only">{words.severity}</td>
          <td class="wide-only">{words.delay}</td>
        </tr>
      {/snippet}
    </SortedTable>
  </div>
</Loaded>

<style>
  .scroll .sentence {
    width: 100%;
    padding-block: 6px;
    white-space: normal;
  }
  @media (max-width: 760px) {
    .scroll th {
      min-width: 128px;
      white-space: normal;
    }
  }
</style>
