<script lang="ts">
  import { namesOf } from '../../../history/names';
  import { useSites } from '../../../state/overview.svelte';
  import { route } from '../../../state/route.svelte';
  import Mark from '../../../ui/Mark.svelte';
  import SortedTable from '../../../ui/SortedTable.svelte';
  import type { Widget } from '../model';
  import { Values } from '../values.svelte';
  import Doubt from './Doubt.svelte';
  import Overridden from './Overridden.svelte';
  import Verdict from './Verdict.svelte';

  let { widget }: { widget: Widget } = $props();

  const ROWS = 200;
  const sites = useSites();
  const values = new Values(() => widget);
  const all = $derived(values.all);
  const names = $derived(
    namesOf(
      all.map((row) => row.labels),
      sites,
    ),
  );
</script>

<Doubt doubt={values.doubt} />
<!-- svelte-ignore a11y_no_noninteractive_tabindex (a scrolling region must be reachable by keyboard) -->
<div class="scroll" role="region" aria-label="Values" tabindex="0">
  <SortedTable
    rows={all.map((row, i) => ({ row, name: names[i] }))}
    key={(r) => r.name}
    limit={ROWS}
    columns={[
      { title: 'Name', by: (r) => r.name },
      { title: 'Value', by: (r) => r.row.number ?? (r.row.text === '–' ? undefined : r.row.text), class: 'right' },
    ]}
  >
    {#snippet children({ row, name })}
      <tr class={{ stale: row.doubt }}>
        <td class="fill soft" title={name}>
          {#if row.labels.path}<a href={route.panel({ context: row.labels.path })}>{name}</a>{:else}{name}{/if}
        </td>
        <td class={['right number', { toned: row.alarm }]} data-tone={row.alarm?.tone}>
          {#if row.alarm}<Mark tone={row.alarm.tone} label={row.alarm.word} size={10} />{/if}
          {#if row.doubt && row.doubt.word !== values.doubt?.word}<Verdict of={{ doubt: row.doubt }} />{/if}
          <Overridden of={row} />
          {row.text}
        </td>
      </tr>
    {/snippet}
  </SortedTable>
  {#if all.length > ROWS}<p class="pad hint">These are the first {ROWS} of {all.length} series.</p>{/if}
</div>

<style>
  .scroll .fill {
    min-width: 64px;
    padding-right: 0;
  }
  .right {
    font-weight: 500;
  }
  tr:first-child > td {
    border-top: 1px solid var(--line);
  }
</style>
