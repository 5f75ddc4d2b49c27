<!-- The secret URL at which a cron job reports to a push device. The node gets only the hash of its key. -->
<script lang="ts">
  import { Action, Resource } from '../api/resource.svelte';
  import { readExisting, write } from '../api/tree';
  import type { Context } from '../api/types';
  import { title } from '../format/paths';
  import { duration, parseDuration } from '../format/time';
  import { relativeTo } from '../forms/paths';
  import { openDialog } from '../state/overlays.svelte';
  import { useSites } from '../state/overview.svelte';
  import { session } from '../state/session.svelte';
  import Confirm from '../ui/Confirm.svelte';
  import Copy from '../ui/Copy.svelte';
  import Failure from '../ui/Failure.svelte';
  import Time from '../ui/Time.svelte';
  import { defineJobAlert } from '../views/admin/sections';

  let { device }: { device: Context } = $props();

  const sites = useSites();
  const action = new Action();
  const setting = (name: string) => device.settings.find((s) => s.name === name);
  const stored = $derived(setting('key_sha256'));
  const silence = $derived(parseDuration(String(setting('offline_after')?.value)));
  const hours = $derived(setting('hours')?.value);
  const mounted = $derived(Boolean(device.via?.length));

  const values = $derived(`${device.path}/values`);
  const report = new Resource(async (signal) => (await readExisting([values], 'exit_code', signal)).get(values), 5000);

  let made = $state<{ key: string; hash: string }>();
  const url = $derived.by(() => {
    if (!made || made.hash !== stored?.value) return undefined;
    const node = mounted ? 'https://HOST:PORT/' : location.origin + location.pathname;
    return `${node}v1/job${relativeTo(sites.of(device.path)?.path ?? '/', device.path)}?key=${made.key}`;
  });

  const hex = (bytes: Uint8Array) => Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join('');
  const store = (hash: string) => write(`${device.path}:key_sha256`, { value: hash });

  async function generate() {
    const key = hex(crypto.getRandomValues(new Uint8Array(16)));
    const hash = hex(new Uint8Array(await crypto.subtle.digest('SHA-256', new TextEncoder().encode(key))));
    made = { key, hash };
    await store(hash);
  }

  function alertOnFailure() {
    const node = sites.of(device.path)?.path ?? '/';
    defineJobAlert(session.tenant?.home ?? node, relativeTo(node, device.path), title(device));
  }

  function confirm(submit: string, run: () => Promise<unknown>) {
    const text = 'A job that uses the current URL can no longer report.';
    openDialog(Confirm, { title: `${submit} the job URL?`, text, submit, run });
  }
</script>

{#if stored && session.can(device.path, 'configure')}
  <section class="card" aria-label="Cron job">
    <header>
      <h3 class="grow">Cron job</h3>
      {#if stored.value}
        <button class="button compact" onclick={() => confirm('Replace', generate)}>Replace URL</button>
        <button class="button compact" onclick={() => confirm('Revoke', () => store(''))}>Revoke URL</button>
      {:else}
        <button class="button compact" disabled={action.busy} onclick={() => action.run(generate)}>
          Create job URL
        </button>
      {/if}
    </header>
    <div class="stack tight pad">
      {#if action.problem}<Failure problem={action.problem} />{/if}
      {#if url}
        <p>Run this each time the job has succeeded. It is not shown again.</p>
        <Copy label="command" text="curl -fsS --retry 3 '{url}'" />
        {#if mounted}<p>Replace HOST:PORT with the API address of the node that has this device.</p>{/if}
        <p class="hint">
          If the node's certificate is from its own CA, add <code>--cacert ca.pem</code>, with that file from its data
          directory.
        </p>
      {/if}
      {#if report.value?.time && report.value.quality !== 'bad' && !report.problem}
        <p>The last known report came <Time at={report.value.time} />, with exit code {report.value.value}.</p>
      {/if}
      <p class="soft">
        A job reports by requesting a secret URL, which can do nothing else.
        {#if silence}The device is down after {duration(silence)} without a report.
        {:else}A missing report raises no alert until Offline after is set.{/if}
        {#if silence && hours}Only its working hours count: {hours} ({setting('timezone')?.value}).{/if}
      </p>
      {#if stored.value}
        <div class="row"><button class="button compact" onclick={alertOnFailure}>Alert on failure…</button></div>
      {/if}
    </div>
  </section>
{/if}

<style>
  h3 {
    color: var(--text);
    font-size: 13px;
  }
</style>
