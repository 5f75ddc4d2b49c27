<!-- Changes settings of several devices: the values, then a preview, then the outcome for each. -->
<script lang="ts">
  import { Action, changing, Resource } from '../../api/resource.svelte';
  import { kinds } from '../../api/tree';
  import type { Child } from '../../api/types';
  import { natural } from '../../format/order';
  import { title } from '../../format/paths';
  import type { Tone } from '../../format/tones';
  import { capital, caption, plural } from '../../format/words';
  import { toDraft, toInput, type Draft } from '../../forms/draft';
  import Field from '../../forms/Field.svelte';
  import Dialog from '../../ui/Dialog.svelte';
  import Failure from '../../ui/Failure.svelte';
  import SortedTable from '../../ui/SortedTable.svelte';
  import Status from '../../ui/Status.svelte';
  import { changeAll, type Outcome, type Result } from './bulk';

  interface Props {
    devices: Child[];
    siteOf: (device: Child) => string;
    close: () => void;
  }
  let { devices, siteOf, close }: Props = $props();

  /** In the order of the list: what needs attention comes first. */
  const RESULTS: [Result, Tone, string][] = [
    ['failed', 'error', 'Failed'],
    ['denied', 'error', 'Denied'],
    ['unreachable', 'warning', 'Unreachable'],
    ['unknown', 'warning', 'Unknown'],
    ['changed', 'normal', 'Changed'],
    ['unchanged', 'off', 'Unchanged'],
    ['skipped', 'off', 'Skipped'],
  ];
  const FIRST = 200;

  const action = new Action();
  let drafts = $state<Record<string, Draft>>({});
  let outcomes = $state.raw<Outcome[]>();
  let applied = $state(false);
  let all = $state(false);

  const drivers = new Resource(async (signal) => {
    const examples = [...Map.groupBy(devices, (device) => device.kind).values()].flatMap((same) => same.slice(0, 1));
    const lists = await Promise.all(examples.map((device) => kinds(device.path, signal)));
    return lists.flatMap((list, i) => list.filter((kind) => kind.name === examples[i]?.kind));
  });
  const specs = $derived(
    [...new Map(drivers.value?.flatMap((kind) => kind.settings.map((s) => [s.name, s] as const))).values()].sort(
      (a, b) => natural(a.name, b.name),
    ),
  );
  const chosen = $derived(specs.filter((s) => Object.hasOwn(drafts, s.name)));
  const complete = $derived(chosen.length > 0 && chosen.every((s) => !s.secret || drafts[s.name]));

  const groups = $derived(
    RESULTS.map(([result, tone, text]) => ({
      result,
      tone,
      text: result === 'changed' && !applied ? 'Will change' : text,
      members: outcomes?.filter((one) => one.result === result) ?? [],
    })).filter((group) => group.members.length),
  );
  const rows = $derived(groups.flatMap((group) => group.members.map((one) => ({ ...one, ...group }))));
  const changes = $derived(rows.filter((row) => row.result === 'changed').length);
  const missed = $derived(rows.filter((row) => ['error', 'warning'].includes(row.tone)));

  function add({ currentTarget: select }: { currentTarget: HTMLSelectElement }) {
    const spec = specs.find((s) => s.name === select.value);
    if (spec) drafts[spec.name] = spec.secret ? '' : toDraft(spec, spec.default);
    select.value = '';
  }

  async function preview() {
    outcomes = await changeAll(devices, drivers.value ?? [], toInput(chosen, drafts), true);
  }

  /** Changes only what the preview has shown as possible. The other rows keep their reasons. */
  async function save() {
    const possible = (one: Outcome) => one.result === 'changed' || one.result === 'unchanged';
    const accepted = outcomes?.filter(possible).map((one) => one.device) ?? [];
    const done = await changing(changeAll(accepted, drivers.value ?? [], toInput(chosen, drafts), false));
    outcomes = [...(outcomes?.filter((one) => !possible(one)) ?? []), ...done];
    applied = true;
  }
</script>

<Dialog
  help="form/bulk-change"
  title="Settings of {plural(devices.length, 'device')}"
  submit={outcomes ? `Change ${plural(changes, 'device')}` : 'Preview'}
  onsubmit={applied ? undefined : outcomes ? save : preview}
  disabled={outcomes ? !changes : !complete}
  wide={Boolean(outcomes)}
  {action}
  {close}
>
  {#if outcomes}
    <div class="row wrapping counts" role="status">
      {#each groups as { result, tone, text, members } (result)}
        <Status word={result} {tone} text="{members.length} {text.toLowerCase()}" />
      {/each}
    </div>
    {#if applied && missed.length}
      <p class="notice" data-tone="warning" role="alert">
        Not confirmed for {plural(missed.length, 'device')}, at {[
          ...new Set(missed.map((row) => siteOf(row.device))),
        ].join(', ')}.
      </p>
    {/if}
    <div class="boxed">
      <SortedTable
        {rows}
        label="Outcomes"
        key={(row) => row.device.path}
        limit={all ? Infinity : FIRST}
        columns={[
          { title: 'Device', by: (row) => title(row.device) },
          { title: 'Site', by: (row) => siteOf(row.device) },
          { title: 'Outcome', by: (row) => row.text },
          { title: 'Detail', by: (row) => row.detail },
        ]}
      >
        {#snippet children({ device, result, tone, text, detail })}
          <tr>
            <th scope="row" title={device.path}><bdi>{title(device)}</bdi></th>
            <td><bdi>{siteOf(device)}</bdi></td>
            <td><Status word={result} {tone} {text} /></td>
            <td class="detail">{capital(detail)}</td>
          </tr>
        {/snippet}
      </SortedTable>
    </div>
    {#if !all && rows.length > FIRST}
      <p><button type="button" class="button" onclick={() => (all = true)}>Show all {rows.length} devices</button></p>
    {/if}
  {:else}
    <Failure problem={drivers.problem} />
    {#each chosen as spec (spec.name)}
      <div class="stack tight">
        <Field
          {spec}
          value={drafts[spec.name] ?? ''}
          kind={drivers.value?.length === 1 ? drivers.value[0]?.name : ''}
          onchange={(draft) => (drafts[spec.name] = draft)}
        />
        <p>
          <button type="button" class="button compact" onclick={() => Reflect.deleteProperty(drafts, spec.name)}>
            Leave {caption(spec.name)} as it is
          </button>
        </p>
      </div>
    {/each}
    <div class="field">
      <select class="input" aria-label="Setting" onchange={add}>
        <option value="">{chosen.length ? 'Add another setting' : 'Choose a setting'}</option>
        {#each specs.filter((s) => !chosen.includes(s)) as { name } (name)}
          <option value={name}>{caption(name)}</option>
        {/each}
      </select>
      <span class="hint">Other settings stay as they are. A device whose kind lacks one of these is skipped.</span>
    </div>
  {/if}
  {#snippet footer()}
    {#if outcomes && !applied && !action.busy}
      <button type="button" class="button" onclick={() => (outcomes = undefined)}>Back</button>
    {/if}
  {/snippet}
</Dialog>

<style>
  .counts {
    gap: 4px 16px;
  }
  .detail {
    width: 100%;
    white-space: normal;
  }
</style>
