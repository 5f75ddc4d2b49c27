<!-- A node's log, and the other support functions that its administrator can use remotely. -->
<script lang="ts">
  import { untrack } from 'svelte';
  import { Action } from '../../api/resource.svelte';
  import { ask, call } from '../../api/tree';
  import { download } from '../../format/download';
  import { join } from '../../format/paths';
  import { exact, timeOfDay } from '../../format/time';
  import { capital, plural } from '../../format/words';
  import { openDialog, toast } from '../../state/overlays.svelte';
  import Confirm from '../../ui/Confirm.svelte';
  import Dialog from '../../ui/Dialog.svelte';
  import Failure from '../../ui/Failure.svelte';
  import { FollowedLog } from './log.svelte';
  import NetworkTestDialog from './NetworkTestDialog.svelte';

  let { root, name, close }: { root: string; name: string; close: () => void } = $props();

  const PERIODS = { '1h': 'Last hour', '24h': 'Last day', '0s': 'All that is kept' };
  const system = $derived(join(root, 'system'));
  const action = new Action();
  let since = $state('1h');
  let filter = $state('');
  let log = $state.raw(new FollowedLog());

  $effect(() => {
    const [ended, next, at, period] = [new AbortController(), new FollowedLog(), system, since];
    log = next;
    untrack(() => void next.follow(at, period, ended.signal));
    return () => ended.abort();
  });

  const matches = (line: Record<string, string>) =>
    Object.values(line).some((text) => text.toLowerCase().includes(filter.toLowerCase()));
  const shown = $derived(log.lines?.filter(matches).reverse());

  async function logMore() {
    await call(`${system}:raise_log_level`, { texts: { level: 'debug', for: '15m' } });
    toast(`${name} logs more for 15 minutes`);
  }

  async function saveBundle() {
    const { zip } = await ask(`${system}:support_bundle`);
    download(`banyan-${name}.zip`, new Blob([Uint8Array.from(atob(String(zip)), (c) => c.charCodeAt(0))]));
  }

  const askToRestart = () =>
    openDialog(Confirm, {
      title: `Restart ${name}?`,
      text: 'It checks its configuration file first. Nobody is notified if it is back within two minutes.',
      submit: 'Restart',
      run: () => call(`${system}:restart`).then(() => toast(`${name} is restarting`)),
    });
</script>

<Dialog help="form/support" title="Support for {name}" wide {action} {close}>
  <Failure problem={log.problem} />
  {#if shown}
    <div class="row">
      <select class="input" aria-label="Period" bind:value={since}>
        {#each Object.entries(PERIODS) as [value, label] (value)}<option {value}>{label}</option>{/each}
      </select>
      <input class="input grow" type="search" aria-label="Filter" placeholder="Filter the log" bind:value={filter} />
    </div>
    <!-- svelte-ignore a11y_no_noninteractive_tabindex -->
    <div class="log mono" role="log" aria-label="Log, newest first" aria-live="off" tabindex="0">
      {#each shown as line (line)}
        {const time = Date.parse(line.time ?? '')}
        <p>
          <time class="muted" title={exact(time)}>{since === '1h' ? timeOfDay(time) : exact(time)}</time>
          <strong class={line.level}>{line.level}</strong>
          {line.component ? `${line.component}: ` : ''}{line.message} <span class="muted">{line.fields}</span>
        </p>
      {:else}
        <p class="muted">No lines.</p>
      {/each}
    </div>
    <p class="hint">
      New lines appear at the top. The site audits that you read them.
      {#if log.withheld}{plural(log.withheld, 'further line')} can be read only at the site.{/if}
      {#if log.dropped}The bundle also has {plural(log.dropped, 'older line')}.{/if}
      {#if log.gap}{capital(log.gap)}.{/if}
    </p>
  {/if}
  {#snippet footer()}
    <button type="button" class="button" disabled={action.busy} onclick={() => action.run(logMore)}>Log more</button>
    <button type="button" class="button" disabled={action.busy} onclick={() => action.run(saveBundle)}>
      Download bundle
    </button>
    <button type="button" class="button" onclick={() => openDialog(NetworkTestDialog, { root, name })}>
      Test the network…
    </button>
    <button type="button" class="button" onclick={askToRestart}>Restart…</button>
  {/snippet}
</Dialog>

<style>
  select {
    width: auto;
  }
  .log {
    height: 44dvh;
    overflow: auto;
    padding: 8px 12px;
    border: 1px solid var(--line);
    border-radius: 8px;
    background: var(--sunken);
    overflow-wrap: anywhere;
  }
  .log p {
    padding-left: 2em;
    text-indent: -2em;
  }
  strong {
    text-transform: uppercase;
  }
  strong:not(.warn, .error) {
    font-weight: normal;
  }
</style>
