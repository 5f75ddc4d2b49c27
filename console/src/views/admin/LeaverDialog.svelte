<!-- Hands over, accepts or stops what one user has saved, after showing what that is. -->
<script lang="ts" module>
  const STEPS = {
    hand_over_authored: {
      title: 'Hand over to a successor',
      submit: 'Hand over',
      text: 'These will run with the successor’s rights, including what has stopped.',
      done: 'handed over',
    },
    review_authored: {
      title: 'Mark as reviewed',
      submit: 'Mark as reviewed',
      text: 'These stay as they are, and the alert about them ends. Check where they send.',
      done: 'marked as reviewed',
    },
    stop_authored: {
      title: 'Stop everything',
      submit: 'Stop everything',
      text: 'The user is disabled, and these stop, even those that watch and page. Alerts may then reach nobody.',
      done: 'stopped',
    },
  };
</script>

<script lang="ts">
  import { Resource } from '../../api/resource.svelte';
  import { byName, call, children as childrenOf, isTable, records } from '../../api/tree';
  import type { Table } from '../../api/types';
  import { base } from '../../format/paths';
  import { plural } from '../../format/words';
  import { toast } from '../../state/overlays.svelte';
  import { session } from '../../state/session.svelte';
  import DataTable from '../../ui/DataTable.svelte';
  import Dialog from '../../ui/Dialog.svelte';
  import Loaded from '../../ui/Loaded.svelte';
  import { authored } from './leavers';

  let { step, close }: { step: keyof typeof STEPS; close: () => void } = $props();
  const { title, submit, text, done } = $derived(STEPS[step]);

  const affected = new Resource((signal) => authored('', signal));
  const accounts = new Resource((signal) => childrenOf('/users', {}, signal));
  const leavers = $derived([...new Set(records(affected.value).map((row) => row.user ?? ''))]);
  const users = $derived(accounts.value?.children.filter((c) => c.kind === 'user').map((c) => base(c.path)) ?? []);
  const others = $derived(step === 'review_authored' ? [] : users.filter((name) => !leavers.includes(name)));

  let user = $state('');
  let to = $state(session.who?.name ?? '');
  let left = $state<Table>();
  const saved = new Resource(async (signal) => (user ? authored(user, signal) : undefined));

  // Stopping needs a deliberate choice.
  $effect(() => {
    if (step !== 'stop_authored' && leavers.length === 1) user ||= leavers[0] ?? '';
  });

  async function run() {
    const texts: Record<string, string> = step === 'hand_over_authored' ? { user, to } : { user };
    const results = byName((await call(`/system:${step}`, { texts })).results);
    toast(`${plural(Number(results.definitions), 'definition')} ${done}`);
    const rest = results.refused ?? results.remaining;
    if (isTable(rest) && rest.rows.length > 0) left = rest;
    else close();
  }
</script>

{#snippet group(label: string, names: string[])}
  {#if names.length > 0}
    <optgroup {label}>
      {#each names as name (name)}<option>{name}</option>{/each}
    </optgroup>
  {/if}
{/snippet}

<Dialog
  help="view/leavers"
  {title}
  {submit}
  danger={step === 'stop_authored'}
  wide
  disabled={!user}
  onsubmit={left ? undefined : run}
  {close}
>
  {#if left}
    <p class="soft">These were not {done}, so check them.</p>
    <DataTable table={left} label="Not {done}" />
  {:else}
    <label class="field">
      <span>User</span>
      <select class="input" bind:value={user}>
        <option value="" disabled>Choose a user</option>
        {@render group('To review', leavers)}
        {@render group('Other users', others)}
      </select>
    </label>
    {#if step === 'hand_over_authored'}
      <label class="field">
        <span>Successor</span>
        <select class="input" bind:value={to}>
          {#each users as name (name)}<option>{name}</option>{/each}
        </select>
      </label>
    {/if}
    {#if user}
      <Loaded from={saved}>
        {#snippet children(table)}
          {#if table?.rows.length}
            <p class="soft">{text}</p>
            <DataTable {table} only={['path', 'kind', 'effect', 'destinations']} label="Saved by {user}" />
          {:else}
            <p class="soft">{user} has saved nothing that is in use.</p>
          {/if}
        {/snippet}
      </Loaded>
    {/if}
  {/if}
</Dialog>
