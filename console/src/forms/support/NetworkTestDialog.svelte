<!-- Tests the way to a device from the node that polls it, or without `path` to an address that the node lists. -->
<script lang="ts">
  import { Action } from '../../api/resource.svelte';
  import { ask, records } from '../../api/tree';
  import type { Value } from '../../api/types';
  import { join } from '../../format/paths';
  import { parseDuration } from '../../format/time';
  import { capital } from '../../format/words';
  import Dialog from '../../ui/Dialog.svelte';
  import Status from '../../ui/Status.svelte';

  interface Props {
    root: string;
    path?: string;
    name: string;
    /** For a user who may open a tunnel to the device, which allows a ping and no other test. */
    onlyPing?: boolean;
    close: () => void;
  }
  let { root, path, name, onlyPing = false, close }: Props = $props();

  const TESTS = { ping: 'Ping', traceroute: 'Traceroute', lookup: 'DNS lookup', port: 'TCP port' };
  const action = new Action();
  let test = $state('ping');
  let address = $state('');
  let port = $state('22');
  let result = $state.raw<Record<string, Value>>();

  async function run() {
    result = undefined;
    if (onlyPing) {
      result = await ask(`${path}:tunnel_ping`);
      return;
    }
    result = await ask(`${join(root, 'system')}:check_network`, {
      test,
      ...(path ? { device: path } : { address: address.trim() }),
      ...(test === 'port' && { port }),
    });
  }
</script>

<Dialog
  help="form/network-test"
  title="Test the network {path ? 'to' : 'at'} {name}"
  submit="Run"
  onsubmit={run}
  {action}
  {close}
>
  {#if !path}
    <label class="field">
      <span>IP address <span class="hint">one that the site lists for tunnels</span></span>
      <input class="input mono" required bind:value={address} />
    </label>
  {/if}
  <label class="field">
    <span>Test</span>
    <select class="input" bind:value={test} disabled={onlyPing} onchange={() => (result = undefined)}>
      {#each Object.entries(TESTS) as [value, label] (value)}<option {value}>{label}</option>{/each}
    </select>
  </label>
  {#if test === 'port'}
    <label class="field"><span>Port</span><input class="input" inputmode="numeric" required bind:value={port} /></label>
  {/if}
  <div class="stack" role="status">
    {#if result}
      <Status word={result.ok ? 'ok' : 'error'} text={result.ok ? 'Passed' : 'Failed'} />
      <p class="wrap">{result.summary}</p>
      <ol class="mono">
        {#each records(result.steps) as step, i (i)}
          <li>
            {step.address}
            {capital(step.outcome ?? '')}
            {#if step.took}<span class="muted">{parseDuration(step.took).toFixed(1)} ms</span>{/if}
          </li>
        {/each}
      </ol>
    {/if}
  </div>
</Dialog>

<style>
  ol {
    margin: 0;
    padding-left: 3em;
    list-style: decimal;
  }
</style>
