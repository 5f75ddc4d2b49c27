<!-- The machines that a scan has found, each with a tick box and the best way to monitor it. -->
<script lang="ts">
  import { capital } from '../../format/words';
  import { labelOf } from '../../state/labels.svelte';
  import { titleOf, type Machine } from './propose';

  let { machines, ticked = $bindable() }: { machines: Machine[]; ticked: Machine[] } = $props();

  const chosen = $derived(new Set(ticked));
  const fresh = $derived(machines.filter((machine) => machine.outcome === 'new'));
  const allFresh = $derived(fresh.length > 0 && fresh.every((machine) => chosen.has(machine)));

  function flip(machine: Machine) {
    ticked = machines.filter((one) => chosen.has(one) !== (one === machine));
  }

  function remark({ outcome, problem }: Machine): string {
    if (!problem) return '';
    return outcome === 'silent' ? capital(problem) : `Would count as down: ${problem}`;
  }
</script>

<div class="boxed">
  <table class="table" aria-label="Machines">
    <thead>
      <tr>
        <th class="check">
          <input
            type="checkbox"
            aria-label="Select all that are new"
            checked={allFresh}
            indeterminate={!allFresh && ticked.length > 0}
            onchange={(e) => (ticked = e.currentTarget.checked ? fresh : [])}
          />
        </th>
        <th>Machine</th>
        <th>Monitor as</th>
      </tr>
    </thead>
    <tbody>
      {#each machines as machine (machine.target)}
        {const { target, label, kind, profile, description, device, note } = $derived(machine)}
        <tr>
          <td class="check">
            <input
              type="checkbox"
              aria-label="Add {target}"
              disabled={!kind}
              checked={chosen.has(machine)}
              onchange={() => flip(machine)}
            />
          </td>
          <td>
            <bdi>{target.includes(label) ? target : label}</bdi>
            {#if !target.includes(label)}<span class="hint">{target}</span>{/if}
          </td>
          <td>
            {#if kind}{titleOf(machine)}{kind === 'snmp' && profile ? ` (${profile})` : ''}{/if}
            {#if description}<bdi class="hint">{description}</bdi>{/if}
            {#if device}<strong class="small">Already monitored as <bdi>{labelOf(device)}</bdi></strong>{/if}
            {#if machine.problem}<span class="small toned" data-tone="warning">{remark(machine)}</span>{/if}
            {#if note}
              <span class="small toned" data-tone="warning">
                {note}
                {#if note.includes('Nothing was sent')}If it is a server, give its address with the port under Add
                  device.{/if}
              </span>
            {/if}
          </td>
        </tr>
      {/each}
    </tbody>
  </table>
</div>

<style>
  .boxed {
    max-height: 46dvh;
  }
  .check {
    width: 16px;
  }
  input {
    vertical-align: middle;
  }
  .table td {
    padding-block: 6px;
    overflow-wrap: anywhere;
    vertical-align: top;
    white-space: normal;
  }
  td:nth-child(2) {
    width: 42%;
  }
  td > :is(.hint, .small) {
    display: block;
  }
</style>
