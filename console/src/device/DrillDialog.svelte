<!-- Starts a drill of a device, and then shows its deliveries. -->
<script lang="ts">
  import { api } from '../api/http';
  import { byName, call } from '../api/tree';
  import Dialog from '../ui/Dialog.svelte';
  import Notified from '../views/alerts/Notified.svelte';

  interface Props {
    path: string;
    name: string;
    /** The /checks of the device's node. */
    checks: string;
    close: () => void;
  }
  let { path, name, checks, close }: Props = $props();

  const LENGTHS = { '2m': '2 minutes', '20m': '20 minutes', '1h': '1 hour' };
  const ARRIVAL_TRIES = 20;
  let length = $state<keyof typeof LENGTHS>('2m');
  let cutOff = $state(false);
  let id = $state('');
  let warning = $state('');

  async function start() {
    const texts = { path, for: length, ...(cutOff && { cut_off: 'true' }) };
    const results = byName((await call(`${checks}:drill`, { texts })).results);
    const started = String(results.id);
    warning = String(results.warning ?? '');
    // The alert takes a moment to arrive from another node.
    for (let i = 0; i < ARRIVAL_TRIES; i++) {
      await new Promise((resolve) => setTimeout(resolve, 500));
      if (await api('GET', '/alerts/{id}', { at: started }).catch(() => undefined)) break;
    }
    id = started;
  }
</script>

<Dialog help="form/drill" title="Drill for {name}" submit="Start drill" onsubmit={id ? undefined : start} {close}>
  {#if id}
    <p role="status">The drill has started. It ends by itself after {LENGTHS[length]}.</p>
    {#if warning}<p role="alert"><strong>Note:</strong> {warning}.</p>{/if}
    <Notified {id} every={2000} />
  {:else}
    <p class="soft">
      Everyone who would hear of this device's failure gets a real message, marked as a drill. No action, task or rule
      runs, and no report counts it.
    </p>
    <label class="field">
      <span>Length</span>
      <select class="input" bind:value={length}>
        {#each Object.entries(LENGTHS) as [value, label] (value)}<option {value}>{label}</option>{/each}
      </select>
      <span class="hint">Unless somebody acknowledges it, it escalates within this time as a failure would.</span>
    </label>
    {#if checks !== '/checks'}
      <label class="choice">
        <input type="checkbox" bind:checked={cutOff} />
        <span>
          Suppose that the site is cut off <span class="hint">Only its own routes notify, also those on standby.</span>
        </span>
      </label>
    {/if}
  {/if}
</Dialog>
