<script lang="ts">
  import { untrack } from 'svelte';
  import { openIncident, repeatable } from '../../api/incidents';
  import type { Alert } from '../../api/types';
  import { join } from '../../format/paths';
  import { SEVERITIES } from '../../format/tones';
  import { capital, plural } from '../../format/words';
  import SitePicker from '../../forms/SitePicker.svelte';
  import { useSites } from '../../state/overview.svelte';
  import { route } from '../../state/route.svelte';
  import { session } from '../../state/session.svelte';
  import Dialog from '../../ui/Dialog.svelte';
  import ProcedurePicker from './ProcedurePicker.svelte';

  let { alerts, close }: { alerts: Alert[]; close: () => void } = $props();

  const sites = useSites();
  const once = repeatable();
  const offers = (path: string) => session.can(join(path, 'incidents'), 'operate');
  const places = $derived(sites.all.map((one) => one.path).filter(offers));

  function usualSite(): string {
    if (session.tenant) return session.tenant.home;
    const ofAlert = alerts[0] && sites.of(alerts[0].context)?.path;
    return offers('/') ? '/' : (ofAlert ?? places[0] ?? '/');
  }

  let title = $state(untrack(() => alerts[0]?.message ?? ''));
  let severity = $state(SEVERITIES.find((one) => alerts.some((alert) => alert.severity === one)) ?? 'error');
  let site = $state(usualSite());
  let procedure = $state('');
  let note = $state('');

  async function submit() {
    const at = site === '/' ? undefined : site;
    const { incident } = await openIncident(
      once({ title, severity, at, procedure, note, alerts: alerts.map((alert) => alert.id) }),
    );
    close();
    route.go(route.to('incident', { id: incident.id }));
  }
</script>

<Dialog
  help="kind/incident"
  title="Open an incident{alerts.length ? ` with ${plural(alerts.length, 'alert')}` : ''}"
  submit="Open incident"
  onsubmit={submit}
  {close}
>
  <label class="field"><span>Title</span><input class="input" required bind:value={title} /></label>
  <label class="field">
    <span>Severity</span>
    <select class="input" bind:value={severity}>
      {#each SEVERITIES as one (one)}<option value={one}>{capital(one)}</option>{/each}
    </select>
  </label>
  {#if places.length > 1 && !session.tenant}
    <div class="stack tight">
      <SitePicker bind:site label="Lives at" {offers} />
      <p class="hint">That node and the tiers above it can see it. The nodes below it cannot.</p>
    </div>
  {/if}
  <ProcedurePicker {site} bind:value={procedure} />
  <label class="field"><span>Note</span><textarea class="input" bind:value={note}></textarea></label>
</Dialog>
