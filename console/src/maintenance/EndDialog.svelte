<!-- Ends or cancels a window. A recurring one that is in effect can end this time only. -->
<script lang="ts">
  import { toast, toastFailure } from '../state/overlays.svelte';
  import Dialog from '../ui/Dialog.svelte';
  import { end, isInEffect, type Window } from './windows';

  interface Props {
    window: Window;
    name: string;
    verb: 'End' | 'Cancel';
    nodeOf: (path: string) => string;
    close: () => void;
  }
  let { window, name, verb, nodeOf, close }: Props = $props();

  const recurs = $derived(Boolean(window.parts[0]?.at));
  const mayEndOnce = $derived(recurs && isInEffect(window));
  let scope = $state('once');
  const thisTime = $derived(mayEndOnce && scope === 'once');

  async function run() {
    const done = verb === 'Cancel' ? 'Maintenance cancelled' : `Maintenance ended${thisTime ? ' for this time' : ''}`;
    const left = await end(window, thisTime);
    const reasons = left.map(
      ({ path, state, detail }) => `${nodeOf(path)}: ${state === 'queued' ? 'queued until it answers' : detail}`,
    );
    if (left.length) toastFailure(`The window of ${name} is not over everywhere. ${reasons.join('; ')}`);
    else toast(done);
    close();
  }
</script>

<Dialog
  help="form/maintenance"
  title="{verb} the maintenance of {name}?"
  submit="{verb} maintenance{recurs && !mayEndOnce ? ' for good' : ''}"
  danger
  onsubmit={run}
  {close}
>
  {#if mayEndOnce}
    <label class="row"><input type="radio" value="once" bind:group={scope} />This time only</label>
    <label class="row"><input type="radio" value="all" bind:group={scope} />For good</label>
  {/if}
  <p class="soft">
    {verb === 'Cancel'
      ? 'The window is removed from all its nodes.'
      : 'Alerts that are still active are notified at once.'}
    {#if recurs}{thisTime ? 'The window recurs as planned.' : 'The window does not recur.'}{/if}
  </p>
</Dialog>
