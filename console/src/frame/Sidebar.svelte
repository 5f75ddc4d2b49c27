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
  import type { Menu as Entries } from './menu.svelte';

  let { menu }: { menu: Entries } = $props();

  const sites = useSites();
  const incidents = useIncidents();
  const onPinned = $derived(menu.entry?.pins.some((view) => view.id === menu.current));
  const lines = $derived(
    menu.entries.flatMap((entry) => [
      { ...entry, id: entry.tabs[0]?.id ?? '', pin: false, current: entry === menu.entry && !onPinned },
      ...entry.pins.map(({ id, title, pinned }) => {
        const icon = pinned?.icon ?? entry.icon;
        return { id, title, icon, phone: entry.phone, pin: true, current: id === menu.current };
      }),
    ]),
  );
  const more = $derived(lines.filter((line) => !line.phone));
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
  {#each lines as { id, title, icon, phone, pin, current } (title)}
    {const badge = $derived(badges[id])}
    <a class={{ 'wide-only': !phone, pin }} href={route.to(id)} aria-current={current ? 'page' : undefined}>
      <Icon name={icon} size={16} /><span class="name">{title}</span>
      {#if badge?.count}<span class="badge number" data-tone={badge.tone}>
          {badge.count}<span class="unseen">{badge.what}</span>
        </span>{/if}
    </a>
  {/each}
  <Menu
    label="More views"
    trigger="more-views {more.some((line) => line.current) ? 'current' : ''}"
    items={more.map(({ id, title, icon }) => ({ label: title, icon, run: () => route.go(route.to(id)) }))}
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
  @media (min-width: 761px) {
    .pin {
      margin-left: 12px;
    }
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
