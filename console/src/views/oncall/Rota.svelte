<!-- One rota: its calendar, its overrides, and what can be done with it. -->
<script lang="ts">
  import { Resource } from '../../api/resource.svelte';
  import { call, describe } from '../../api/tree';
  import type { Child } from '../../api/types';
  import { title } from '../../format/paths';
  import { localDate } from '../../format/time';
  import { clock } from '../../state/clock.svelte';
  import { openDialog, toastFailure } from '../../state/overlays.svelte';
  import { route } from '../../state/route.svelte';
  import { session } from '../../state/session.svelte';
  import { zone } from '../../state/zone.svelte';
  import Confirm from '../../ui/Confirm.svelte';
  import Icon from '../../ui/Icon.svelte';
  import Loaded from '../../ui/Loaded.svelte';
  import Calendar from './Calendar.svelte';
  import FeedDialog from './FeedDialog.svelte';
  import OverrideDialog from './OverrideDialog.svelte';
  import RotaDialog from './RotaDialog.svelte';
  import { addDays, DAYS_SHOWN, loadSchedule, periodText, type Override, type Period } from './schedule';

  let { rota }: { rota: Child } = $props();

  const path = $derived(rota.path);
  const asked = $derived(route.params.from ?? '');
  const first = $derived(/^2\d{3}-\d\d-\d\d$/.test(asked) && Date.parse(asked) ? asked : localDate(clock.now));
  const schedule = new Resource((signal) => loadSchedule(path, first, signal), 10_000);
  const operates = $derived(session.can(path, 'operate'));

  const edit = () => describe(path).then((context) => openDialog(RotaDialog, { context }), toastFailure);

  function addOverride(period?: Period) {
    const members = schedule.value?.shifts.filter((shift) => !shift.problem).map((shift) => shift.user) ?? [];
    openDialog(OverrideDialog, { path, name: title(rota), members, period });
  }

  function removeOverride(override: Override) {
    const address = `${path}:remove_override`;
    openDialog(Confirm, {
      title: `Remove the override of ${override.user}?`,
      text: `From ${periodText(override)}, the user it replaces is on call again.`,
      submit: 'Remove override',
      run: () => call(address, { texts: { id: override.id } }),
    });
  }
</script>

<section class="stack" aria-label="Schedule">
  <div class="row wrapping">
    <h2 class="wrap"><a href={route.panel({ context: path })}><bdi>{title(rota)}</bdi></a></h2>
    <div class="row wrapping">
      <button class="button" onclick={() => openDialog(FeedDialog, { path, name: title(rota) })}>
        <Icon name="link" />Subscribe
      </button>
      {#if session.can(path, 'configure')}<button class="button" onclick={edit}><Icon name="edit" />Edit</button>{/if}
      {#if operates}<button class="button primary" onclick={() => addOverride()}>Add override</button>{/if}
    </div>
  </div>
  <div class="row">
    <a class="button icon" aria-label="Earlier" href={route.with({ from: addDays(first, -DAYS_SHOWN) })}>
      <Icon name="left" />
    </a>
    <a class="button" href={route.with({ from: undefined })}>Today</a>
    <a class="button icon" aria-label="Later" href={route.with({ from: addDays(first, DAYS_SHOWN) })}>
      <Icon name="right" />
    </a>
    <p class="hint">
      Times in {zone.name}.
      {#if schedule.value && schedule.value.timezone !== zone.name}Handovers follow {schedule.value.timezone}.{/if}
    </p>
  </div>
  <Loaded from={schedule}>
    {#snippet children({ shifts, overrides })}
      <Calendar
        {first}
        {shifts}
        stale={Boolean(rota.stale || schedule.problem)}
        onchoose={operates ? addOverride : undefined}
      />
      {#if overrides.length}<h3>Overrides</h3>{/if}
      {#each overrides as override (override.id)}
        <div class="row">
          <p class="grow wrap">
            <strong>{override.user}</strong>
            {periodText(override)} <span class="hint">added by {override.by}</span>
          </p>
          {#if operates}
            <button
              class="button compact"
              aria-label="Remove the override of {override.user}"
              onclick={() => removeOverride(override)}
            >
              Remove
            </button>
          {/if}
        </div>
      {/each}
    {/snippet}
  </Loaded>
</section>

<style>
  h2 {
    flex: 1 1 auto;
    font-size: 15px;
  }
</style>
