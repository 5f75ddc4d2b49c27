<!-- Asks for how long, says which nodes get a window, and then what each of them answered. -->
<script lang="ts">
  import { exact, HOUR, MINUTE, fromLocalInput, toLocalInput } from '../format/time';
  import { capital, plural } from '../format/words';
  import { zone } from '../state/zone.svelte';
  import { clock } from '../state/clock.svelte';
  import { labelOf } from '../state/labels.svelte';
  import { toast } from '../state/overlays.svelte';
  import { useSites } from '../state/overview.svelte';
  import { route } from '../state/route.svelte';
  import { session } from '../state/session.svelte';
  import Dialog from '../ui/Dialog.svelte';
  import Icon from '../ui/Icon.svelte';
  import Loaded from '../ui/Loaded.svelte';
  import Status from '../ui/Status.svelte';
  import { newName, start, targetsOf, type Outcome, type Target, type Times, type Weekly } from './plan';
  import WeeklyFields from './WeeklyFields.svelte';

  let { paths, label, close }: { paths: string[]; label?: string; close: () => void } = $props();

  const LENGTHS = {
    '30 min': 30 * MINUTE,
    '1 hour': HOUR,
    '2 hours': 2 * HOUR,
    '8 hours': 8 * HOUR,
    '1 day': 24 * HOUR,
  };
  const WORDS = { done: 'Saved', queued: 'Queued', refused: 'Refused', unknown: 'Not confirmed' };
  const sites = useSites();
  const name = newName();
  let length = $state<number | 'planned' | 'weekly'>(2 * HOUR);
  let weekly = $state<Weekly>({ days: [], at: '02:00', hours: 2 });
  /** A start that is left as it is means now, however long the dialog has been open. */
  const opened = toLocalInput(clock.read());
  let from = $state(opened);
  const excuses = $derived(length === 'planned' && from !== opened && fromLocalInput(from) < clock.now);
  let until = $state(toLocalInput(clock.read() + 2 * HOUR));
  let comment = $state('');
  let outcomes = $state.raw<Outcome[]>();

  const nameOf = (path: string) => (sites.of(path)?.path === path ? sites.title(sites.of(path)) : labelOf(path));
  const subject = $derived(label || (paths.length === 1 ? nameOf(paths[0] ?? '') : plural(paths.length, 'item')));
  const targets = $derived(targetsOf(paths, sites.all, name));
  const possible = $derived(targets.filter((target) => !target.obstacle));
  const nodeOf = ({ site }: Target) => sites.title(site) || session.nodeName;

  /** The times that the form gives, and the same in words. */
  function chosenTimes(): [Times, string] {
    if (length === 'weekly') {
      if (!weekly.days.length) throw new Error('Choose at least one day');
      return [{ ...weekly, timezone: zone.name }, 'every week'];
    }
    const now = clock.read();
    if (length !== 'planned') return [{ until: now + length }, `until ${exact(now + length)}`];
    const [start, end] = [from === opened ? undefined : fromLocalInput(from), fromLocalInput(until, true)];
    if (!(end > (start ?? now))) throw new Error('The end must lie after the start');
    if (excuses && !comment.trim()) throw new Error('Give a reason for excusing past time');
    return [{ from: start, until: end }, `${start ? `from ${exact(start)} ` : ''}until ${exact(end)}`];
  }

  async function submit() {
    const [times, when] = chosenTimes();
    const answers = await start(targets, name, [...subject].slice(0, 60).join(''), comment, times);
    if (answers.some(({ state }) => state !== 'done')) {
      outcomes = answers;
      return;
    }
    toast(`${subject}: in maintenance ${when}`);
    close();
  }
</script>

<Dialog
  help="form/maintenance"
  title="Maintenance for {subject}"
  submit={typeof length === 'number' ? 'Start maintenance' : excuses ? 'Excuse this time' : 'Plan maintenance'}
  onsubmit={outcomes ? undefined : submit}
  disabled={!sites.value || possible.length === 0}
  wide
  {close}
>
  {#if outcomes}
    <div class="notice" data-tone="warning" role="alert">
      <Icon name="warning" />
      <p>
        <strong>
          The window is saved at {outcomes.filter((o) => o.state === 'done').length} of {plural(
            outcomes.length,
            'node',
          )}.
        </strong>
        A node without it can still send notifications and run corrective actions.
      </p>
    </div>
    <dl class="facts">
      {#each outcomes as { target, state, detail }, i (i)}
        <dt><bdi>{nodeOf(target)}</bdi></dt>
        <dd class="wrap">
          <Status word={state} text={WORDS[state]} tone={state === 'done' ? 'normal' : 'warning'} />
          <p class="hint">{state === 'queued' ? 'It takes effect there when the node answers.' : capital(detail)}</p>
        </dd>
      {/each}
    </dl>
  {:else}
    <div class="segments" role="group" aria-label="For how long">
      {#each Object.entries({ ...LENGTHS, 'Plan…': 'planned', 'Weekly…': 'weekly' } as const) as [text, ms] (text)}
        <button type="button" aria-pressed={length === ms} onclick={() => (length = ms)}>{text}</button>
      {/each}
    </div>
    {#if typeof length === 'number'}
      <p class="soft">From now until {exact(clock.now + length)}.</p>
    {:else if length === 'weekly'}
      <WeeklyFields bind:weekly />
      <p class="hint">In the time zone {zone.name}.</p>
    {:else}
      <div class="columns">
        <label class="field">
          <span>From</span><input class="input" type="datetime-local" required bind:value={from} />
        </label>
        <label class="field">
          <span>Until</span><input class="input" type="datetime-local" required bind:value={until} />
        </label>
      </div>
      <p class="hint">
        In the time zone {zone.name}.
        {#if excuses}This excuses past time. Availability reports will show that you did, when and why.{/if}
      </p>
    {/if}
    <label class="field">
      <span>Reason</span><input
        class="input"
        placeholder={excuses ? '' : 'Optional'}
        required={excuses}
        bind:value={comment}
      />
    </label>
    <Loaded from={sites}>
      {#if possible.length}
        <p class="soft">
          Alerts about <bdi>{subject}</bdi> and everything below stay listed, but send no notifications and run no
          corrective actions at {possible.slice(0, 8).map(nodeOf).join(', ')}{possible.length > 8
            ? ` and ${plural(possible.length - 8, 'more node')}`
            : ''}. Whoever was notified of one earlier still hears when it is acknowledged or resolved.
        </p>
      {/if}
      {#each targets.filter((t) => t.obstacle || t.site?.stale) as target, i (i)}
        <div class="notice" data-tone={target.obstacle ? 'warning' : 'unknown'} role="status">
          <Icon name={target.obstacle ? 'lock' : 'offline'} />
          <p>
            {#if target.obstacle}<strong>Not at <bdi>{nodeOf(target)}</bdi>.</strong> {target.obstacle}
            {:else}<strong><bdi>{nodeOf(target)}</bdi> cannot be reached.</strong> Its window will be queued.{/if}
          </p>
        </div>
      {/each}
      {#if possible.length === 0}<p class="soft">Ask an administrator, or shelve the alerts one by one.</p>{/if}
    </Loaded>
  {/if}
  {#snippet footer()}
    <a class="link" href={route.to('maintenance')} onclick={close}>All windows</a>
  {/snippet}
</Dialog>

<style>
  .segments {
    align-self: flex-start;
    flex-wrap: wrap;
  }
  p {
    overflow-wrap: anywhere;
  }
</style>
