<script lang="ts">
  import { toneOf } from '../format/tones';
  import { alerts } from '../state/alerts.svelte';
  import { useIncidents } from '../state/incidents.svelte';
  import { useSites } from '../state/overview.svelte';
  import { route } from '../state/route.svelte';
  import { session } from '../state/session.svelte';
  import Icon from '../ui/Icon.svelte';
  import Menu from '../ui/Menu.svelte';
  import logo from './logo.svg';
  import { offeredViews } from './views';

  const sites = useSites();
  const incidents = useIncidents();
  const current = $derived(route.view === 'incident' ? 'incidents' : route.view);
  const views = $derived(offeredViews());
  const more = $derived(views.filter((view) => view.group !== 'Operate'));
  const badges = $derived<Record<string, { count: number; tone: string; what: string }>>({
    alerts: {
      count: alerts.unacknowledged.length,
      tone: toneOf(alerts.unacknowledged[0]?.severity ?? ''),
      what: 'unacknowledged',
    },
    incidents: {
      count: incidents.unacknowledged.length,
      tone: incidents.problem ? 'unknown' : toneOf(incidents.unacknowledged[0]?.severity ?? ''),
      what: 'unacknowledged',
    },
    network: { count: sites.unreachable.length, tone: 'unknown', what: 'unreachable' },
  });
</script>

<nav aria-label="Views">
  <div class="brand row wide-only"><img src={logo} alt="" width="24" height="24" /><strong>banyan</strong></div>
  {#each Map.groupBy(views, (view) => view.group) as [group, members] (group)}
    {#if group !== 'Operate'}<p class="group hint wide-only">{group}</p>{/if}
    {#each members as view (view.id)}
      {const badge = $derived(badges[view.id])}
      <a
        class={{ 'wide-only': group !== 'Operate' }}
        href={route.to(view.id)}
        aria-current={current === view.id ? 'page' : undefined}
        title="{view.title} (G then {view.key.toUpperCase()})"
      >
        <Icon name={view.id} size={16} /><span class="name">{view.title}</span>
        {#if badge?.count}<span class="badge number" data-tone={badge.tone}>
            {badge.count}<span class="unseen">{badge.what}</span>
          </span>{/if}
      </a>
    {/each}
  {/each}
  <Menu
    label="More views"
    trigger="more-views {more.some((view) => view.id === route.view) ? 'current' : ''}"
    items={more.map(({ id, title }) => ({ label: title, icon: id, run: () => route.go(route.to(id)) }))}
  >
    <Icon name="more" size={16} />More
  </Menu>
  {#if session.node?.version}<p class="version hint clip wide-only">Version {session.node.version}</p>{/if}
</nav>

<style>
  nav {
    display: flex;
    flex: none;
    flex-direction: column;
    gap: 2px;
    width: 168px;
    overflow-y: auto;
    padding: 0 8px 12px;
    border-right: 1px solid var(--line);
  }
  .brand {
    height: 48px;
    margin-bottom: 10px;
    padding: 0 6px;
    font-size: 16px;
    letter-spacing: -0.02em;
  }
  a {
    position: relative;
    display: flex;
    align-items: center;
    gap: 10px;
    height: 32px;
    padding: 0 6px 0 10px;
    border-radius: var(--radius);
    color: var(--text-2);
    font-weight: 500;
  }
  a:hover {
    color: var(--text);
  }
  a[aria-current] {
    background: light-dark(#e6e9ee, #1e222b);
    color: var(--text);
  }
  a[aria-current] > :global(svg) {
    color: var(--accent);
  }
  .badge {
    margin-left: auto;
  }
  .group {
    padding: 14px 10px 4px;
    font-weight: 500;
  }
  nav :global(.more-views) {
    display: none;
  }
  .version {
    margin-top: auto;
    padding: 0 10px;
  }
  @media (max-width: 760px) {
    nav {
      flex-direction: row;
      width: auto;
      padding: 4px 4px max(4px, env(safe-area-inset-bottom));
      border-top: 1px solid var(--line);
      border-right: 0;
    }
    nav :global(.more-views.current) {
      background: light-dark(#e6e9ee, #1e222b);
      color: var(--text);
    }
    a,
    nav :global(.more-views) {
      display: flex;
      align-items: center;
      border-radius: var(--radius);
      color: var(--text-2);
      font-weight: 500;
      flex: auto;
      flex-direction: column;
      justify-content: center;
      gap: 2px;
      height: 48px;
      padding: 0;
      font-size: 11px;
      line-height: 14px;
    }
    .badge {
      position: absolute;
      top: 2px;
      left: calc(50% + 7px);
      height: 16px;
      padding: 0 5px;
      font-size: 11px;
    }
  }
</style>
