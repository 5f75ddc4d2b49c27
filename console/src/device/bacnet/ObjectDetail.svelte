<!-- One BACnet object: its state, the commands that the user may give, and its history. -->
<script lang="ts">
  import { Readings } from '../../api/readings.svelte';
  import { Resource } from '../../api/resource.svelte';
  import { describe } from '../../api/tree';
  import type { Context } from '../../api/types';
  import { parent } from '../../format/paths';
  import { HOUR } from '../../format/time';
  import { caption } from '../../format/words';
  import type { Period } from '../../history/period';
  import PeriodPicker from '../../history/PeriodPicker.svelte';
  import Plot from '../../history/Plot.svelte';
  import States from '../../history/States.svelte';
  import { loadDialog, openDialog } from '../../state/overlays.svelte';
  import { session } from '../../state/session.svelte';
  import Failure from '../../ui/Failure.svelte';
  import Icon from '../../ui/Icon.svelte';
  import Cell from '../Cell.svelte';
  import ObjectFact from './ObjectFact.svelte';
  import OverrideDialog from './OverrideDialog.svelte';
  import { policyOf, slotsOf } from './priorities';
  import PriorityArray from './PriorityArray.svelte';
  import ReleaseDialog from './ReleaseDialog.svelte';
  import Week from './Week.svelte';

  let { context }: { context: Context } = $props();

  let period = $state.raw<Period>(HOUR);

  const path = $derived(context.path);
  const readings = new Readings(() => [path]);
  const read = (name: string) => readings.get(path, name);
  const declared = (name: string) => context.variables.find((v) => v.name === name);
  const variable = $derived(declared('value'));

  const device = new Resource((signal) => describe(parent(path), signal), 10_000);
  const policy = $derived(policyOf(device.value, path));
  const takesCommands = $derived(Boolean(device.value ?? device.problem) && !policy.doorRefused);

  const mayCall = (name: string) => context.functions.some((f) => f.name === name && session.can(path, f.right));
  const maySet = $derived(variable?.writable && session.can(path, variable.right ?? 'operate'));

  const release = (level: number) =>
    openDialog(ReleaseDialog, { context, level, value: slotsOf(read).get(level)?.value ?? '' });
  const editWeek = () => loadDialog(import('./WeekDialog.svelte'), { context });
  const editDefault = () => loadDialog(import('./DefaultDialog.svelte'), { context, read, policy });
  const doorTone = (name: string) => (name === 'door_alarm' && read(name)?.value !== 'normal' ? 'error' : undefined);
</script>

<Failure problem={readings.problem} />
<div class="row">
  <div class="grow">
    <p class="present" role="group" aria-label="Present value"><ObjectFact fact="value" {read} /></p>
    <p class="soft wrap"><bdi>{read('description')?.value}</bdi></p>
  </div>
  {#if variable && (mayCall('write') || maySet)}
    <button
      class="button primary"
      disabled={!takesCommands}
      onclick={() => openDialog(OverrideDialog, { context, variable, read, policy })}
    >
      {mayCall('write') ? 'Override…' : 'Set…'}
    </button>
  {/if}
</div>
{#if policy.doorRefused && mayCall('write')}
  <div class="notice" data-tone="normal">
    <Icon name="lock" />
    <p>
      This site does not allow commands to doors. An administrator at {context.via?.at(-1) ?? session.nodeName} can set the
      device’s
      <code>allow_doors</code>.
    </p>
  </div>
{/if}
<dl>
  {#each ['door', 'lock', 'door_alarm'].filter(declared) as name (name)}
    <div>
      <dt class="hint">{caption(name)}</dt>
      <dd><Cell reading={read(name)} tone={doorTone(name)} /></dd>
    </div>
  {/each}
  {#each ['quality', 'status', 'override', 'updates'] as const as fact (fact)}
    <div>
      <dt class="hint">{caption(fact)}</dt>
      <dd><ObjectFact {fact} {read} /></dd>
    </div>
  {/each}
</dl>
<div class="cards">
  {#if declared('priorities')}
    <PriorityArray
      {read}
      {policy}
      onrelease={takesCommands && mayCall('release') ? release : undefined}
      ondefault={takesCommands && mayCall('set_default') ? editDefault : undefined}
    />
  {/if}
  {#if declared('week')}<Week reading={read('week')} onedit={mayCall('set_week') ? editWeek : undefined} />{/if}
  {#if variable}
    <section class="card history" aria-label="History">
      <div class="bar"><PeriodPicker {period} onchange={(chosen) => (period = chosen)} /></div>
      {#if variable.type === 'string'}<States address="{path}:value" {period} />
      {:else if variable.type === 'int64' && declared('text')}<States address="{path}:text" {period} />
      {:else}<Plot variables={[`${path}:value`]} {period} onzoom={(range) => (period = range)} />{/if}
    </section>
  {/if}
</div>

<style>
  .present {
    font-size: 24px;
    font-weight: 600;
    line-height: 32px;
    letter-spacing: -0.02em;
    overflow-wrap: anywhere;
  }
  dl {
    display: flex;
    flex-wrap: wrap;
    gap: 8px 24px;
  }
  .cards {
    display: flex;
    flex-wrap: wrap;
    align-items: flex-start;
    gap: 12px;
  }
  .cards > :global(*) {
    flex: 1 1 360px;
  }
  .cards > .history {
    flex: 2 1 450px;
    height: 340px;
  }
</style>
