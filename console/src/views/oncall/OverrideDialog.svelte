<script lang="ts">
  import { untrack } from 'svelte';
  import { call } from '../../api/tree';
  import { fromLocalInput, HOUR, toLocalInput } from '../../format/time';
  import { clock } from '../../state/clock.svelte';
  import { toast } from '../../state/overlays.svelte';
  import { zone } from '../../state/zone.svelte';
  import Dialog from '../../ui/Dialog.svelte';
  import { asTexts, type Period } from './schedule';

  interface Props {
    path: string;
    name: string;
    /** The users to suggest. */
    members: string[];
    period?: Period;
    close: () => void;
  }
  let { path, name, members, period, close }: Props = $props();

  const id = $props.id();
  const now = clock.read();
  const offered = untrack(() => ({
    from: Math.max(period?.from ?? now, now),
    until: period?.until ?? now + 12 * HOUR,
  }));
  let user = $state('');
  let from = $state(toLocalInput(offered.from));
  let until = $state(toLocalInput(offered.until));

  /** An unchanged field keeps its instant, which its text does not determine in a repeated hour. */
  const timeOf = (text: string, original: number) =>
    text === toLocalInput(original) ? original : fromLocalInput(text);

  async function save() {
    const times = asTexts({ from: timeOf(from, offered.from), until: timeOf(until, offered.until) });
    await call(`${path}:add_override`, { texts: { user, ...times } });
    toast('Override added');
    close();
  }
</script>

<Dialog help="form/rota-override" title="Override for {name}" submit="Add override" onsubmit={save} {close}>
  <label class="field">
    <span>User</span><input
      class="input"
      required
      autocapitalize="off"
      autocomplete="off"
      list={id}
      bind:value={user}
    />
  </label>
  <datalist {id}>
    {#each new Set(members) as member (member)}<option value={member}></option>{/each}
  </datalist>
  <div class="columns">
    <label class="field">
      <span>From</span><input class="input" type="datetime-local" required bind:value={from} />
    </label>
    <label class="field">
      <span>Until</span><input class="input" type="datetime-local" required bind:value={until} />
    </label>
  </div>
  <p class="hint">Times in {zone.name}. The user is on call in place of the rotation and of earlier overrides.</p>
</Dialog>
