<!-- Incidents as links: one line each where there is room, and otherwise three. -->
<script lang="ts">
  import { awaitsResponse } from '../../api/incidents';
  import type { Incident } from '../../api/types';
  import { toneOf } from '../../format/tones';
  import { plural } from '../../format/words';
  import { useSites } from '../../state/overview.svelte';
  import { route } from '../../state/route.svelte';
  import { session } from '../../state/session.svelte';
  import { Held } from '../../ui/held.svelte';
  import Status from '../../ui/Status.svelte';
  import Time from '../../ui/Time.svelte';
  import { person } from '../alerts/actions';
  import State from './State.svelte';

  let { items }: { items: Incident[] } = $props();

  const sites = useSites();
  let pointing = $state(false);
  const held = new Held(
    () => items,
    (incident) => incident.id,
    () => pointing && !route.params.wall,
  );

  /** The provider is also told the tenant. The name of a probe begins with that. */
  function placeOf({ node, path }: Incident): string {
    const tenant = !session.tenant && /\/tenants\/([^/]+)\/(?!sites\/)/.exec(path)?.[1];
    return tenant ? `${tenant} on ${sites.titleOf(node)}` : sites.titleOf(node);
  }

  function alertsOf({ alerts, active_alerts }: Incident): string {
    if (!alerts.length) return 'No alerts';
    return active_alerts ? plural(active_alerts, 'active alert') : `${plural(alerts.length, 'alert')} ended`;
  }
</script>

<ul onpointermove={(event) => (pointing = event.pointerType === 'mouse')} onpointerleave={() => (pointing = false)}>
  {#each held.rows as incident (incident.id)}
    {const gone = $derived(!items.includes(incident))}
    {const tone = $derived(gone || incident.state === 'resolved' ? 'normal' : toneOf(incident.severity))}
    <li>
      <a
        class={{ waiting: !gone && awaitsResponse(incident), stale: gone || incident.unknown }}
        data-tone={tone}
        href={route.to('incident', { id: incident.id })}
      >
        <span class="severity"><Status word={incident.severity} {tone} /></span>
        <span class="title clip" title={incident.title}>{incident.title}</span>
        <span class="state row wrapping">
          {#if gone}<span class="badge">No longer listed</span>{:else}<State {incident} />{/if}
        </span>
        <span class="about soft">
          <span class="clip">{placeOf(incident)}</span>
          <span class="clip">{person(incident.owner) || 'No owner'}</span>
          <span class="clip">{alertsOf(incident)}</span>
          <span class="clip">{incident.ticket ? `Ticket ${incident.ticket}` : ''}</span>
        </span>
        <span class="age muted"><Time at={incident.opened_at} bare /></span>
      </a>
    </li>
  {/each}
</ul>

<style>
  ul {
    flex: none;
    container-type: inline-size;
  }
  li + li {
    border-top: 1px solid var(--line);
  }
  a {
    display: grid;
    grid-template: 'title title age' 'severity state state' 'about about about' / auto minmax(0, 1fr) auto;
    align-items: center;
    gap: 4px 12px;
    padding: 10px 16px;
  }
  a:hover {
    background-color: var(--hover);
  }
  .waiting {
    box-shadow: inset 3px 0 var(--tone-mark);
  }
  .title {
    grid-area: title;
  }
  .waiting .title {
    font-weight: 600;
  }
  .severity {
    grid-area: severity;
  }
  .state {
    grid-area: state;
  }
  .about {
    display: flex;
    grid-area: about;
    gap: 12px;
    min-width: 0;
    font-size: 13px;
  }
  .age {
    grid-area: age;
    text-align: right;
  }
  @container (min-width: 900px) {
    a {
      grid-template: 'severity title state about age' / 76px minmax(0, 1fr) auto 42% 48px;
      padding-block: 8px;
    }
    .about {
      display: grid;
      grid-template-columns: repeat(4, minmax(0, 1fr));
      padding-left: 12px;
    }
  }
</style>
