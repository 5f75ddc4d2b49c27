<!-- What surrounds every view once a user has signed in. -->
<script lang="ts">
  import { onDestroy, onMount } from 'svelte';
  import { live } from '../api/live.svelte';
  import ContextDetail from '../context/ContextDetail.svelte';
  import { timeOfDay } from '../format/time';
  import { alerts } from '../state/alerts.svelte';
  import { CheckNodes, provideCheckNodes } from '../state/checks.svelte';
  import { display } from '../state/display.svelte';
  import { provideIncidents, Unresolved } from '../state/incidents.svelte';
  import { members } from '../state/members.svelte';
  import { overlays } from '../state/overlays.svelte';
  import { provideSites, Sites } from '../state/overview.svelte';
  import { preferences } from '../state/preferences.svelte';
  import { route } from '../state/route.svelte';
  import { session } from '../state/session.svelte';
  import Empty from '../ui/Empty.svelte';
  import Icon from '../ui/Icon.svelte';
  import { onDemand } from '../ui/onDemand';
  import Panel from '../ui/Panel.svelte';
  import Time from '../ui/Time.svelte';
  import AlertDetail from '../views/alerts/AlertDetail.svelte';
  import AlertPage from '../views/alerts/AlertPage.svelte';
  import QuietBanner from '../views/checks/QuietBanner.svelte';
  import { Menu } from './menu.svelte';
  import NextSteps from './NextSteps.svelte';
  import Playlist from './Playlist.svelte';
  import { onShortcut } from './shortcuts';
  import Sidebar from './Sidebar.svelte';
  import Toasts from './Toasts.svelte';
  import TopBar from './TopBar.svelte';
  import { VIEWS } from './views';
  import ViewTabs from './ViewTabs.svelte';
  import { holdWall } from './wall';

  const IncidentPage = onDemand(() => import('../views/incidents/IncidentPage.svelte'));

  const sites = provideSites(new Sites());
  const menu = display.active ? undefined : new Menu(sites);
  provideIncidents(new Unresolved());
  provideCheckNodes(new CheckNodes());
  onMount(() => live.start());
  onMount(() => alerts.start());
  onMount(() => {
    // An administrator may change this user's rights at any time.
    const timer = setInterval(() => session.load().catch(() => {}), 30_000);
    return () => clearInterval(timer);
  });
  onDestroy(() => (overlays.dialogs = []));

  const view = $derived(VIEWS.find((v) => v.id === route.view));
  /** The alert that a notification's link names. */
  const linked = $derived(route.view === 'alert' ? route.params.id : undefined);
  const incident = $derived(route.view === 'incident' ? route.params.id : undefined);
  const wall = $derived(display.active || Boolean(route.params.wall));
  const guided = $derived(!wall && preferences.nextSteps !== 'hidden' && session.can('/system', 'administer'));
  const context = $derived(route.params.context);
  const alert = $derived(route.params.alert);
  const heading = $derived(view?.title ?? (linked ? 'Alert' : incident ? 'Incident' : 'Not found'));
  const prefix = $derived(
    live.lostSince ? 'Disconnected · ' : alerts.unacknowledged.length ? `(${alerts.unacknowledged.length}) ` : '',
  );
  $effect(() => members.watch());
  $effect(() => (wall ? holdWall() : undefined));

  function crashed(error: unknown) {
    display.broken = true;
    reportError(error);
  }
</script>

<svelte:head><title>{session.ended ? 'Sign in' : prefix + heading} · {session.nodeName}</title></svelte:head>
<svelte:window onkeydowncapture={(event) => session.ended || onShortcut(event)} />

{#if display.active}<Playlist />{/if}

<div class={['frame', { wall, lost: live.lostSince }]}>
  {#if menu && !wall}<Sidebar {menu} />{/if}
  <div class="column">
    <TopBar {wall} />
    {#if live.lostSince}
      <div class="banner row" role="alert">
        <Icon name="offline" size={18} />
        <p>
          <strong>Connection to {session.nodeName} lost.</strong> Everything shown is from {timeOfDay(live.lostSince)}
          <span aria-hidden="true">(<Time at={live.lostSince} />)</span>. Reconnecting…
          {#if members.others.length && !display.active}
            Other members:
            {#each members.others as origin (origin)}<a href="{origin}/{route.with({})}">
                {new URL(origin).host}
              </a>{/each}
          {/if}
        </p>
      </div>
    {:else if display.problem}
      <div class="banner row" role="alert">
        <p><strong>This display is incomplete.</strong> Its {display.problem}.</p>
      </div>
    {/if}
    {#if !wall && !live.lostSince}<QuietBanner />{/if}
    {#if guided}<NextSteps />{/if}
    {#if menu && !wall}<ViewTabs {menu} />{/if}
    <main>
      <svelte:boundary onerror={crashed}>
        {#if view}<view.component />
        {:else if incident}{#key incident}<IncidentPage />{/key}
        {:else if linked}{#key linked}<AlertPage id={linked} />{/key}{:else}<Empty
            icon="search"
            title="There is no such page"
          >
            <a class="button" href={route.to('situation')}>Go to Situation</a>
          </Empty>{/if}
        {#if context}
          <Panel label="Context">
            {#key context}<ContextDetail path={context} link={(path) => route.panel({ context: path })} />{/key}
          </Panel>
        {:else if alert}
          <Panel label="Alert">
            {#key alert}<AlertDetail id={alert} />{/key}
          </Panel>
        {/if}
        {#snippet failed(error)}
          <Empty icon="warning" title="This view has stopped working" text={String(error)}>
            <button class="button" onclick={() => location.reload()}>Reload</button>
          </Empty>
        {/snippet}
      </svelte:boundary>
    </main>
  </div>
</div>
{#each overlays.dialogs as open (open)}<open.component {...open.props} />{/each}
<Toasts />

<style>
  .frame {
    position: fixed;
    inset: 0;
    display: flex;
  }
  .column {
    display: flex;
    flex: 1;
    flex-direction: column;
    min-width: 0;
    min-height: 0;
  }
  main {
    position: relative;
    display: flex;
    flex: 1;
    min-height: 0;
    overflow: hidden;
  }
  .banner {
    flex: none;
    justify-content: center;
    gap: 12px;
    padding: 12px 16px;
    background: #b81f31;
    color: #fff;
    font-size: 14px;
  }
  .banner a {
    margin-left: 8px;
    color: inherit;
    text-decoration: underline;
  }
  /* Nothing on a disconnected page may look current. */
  .lost main {
    filter: grayscale(1);
  }
  .lost main::after {
    position: absolute;
    inset: 0;
    z-index: 9;
    background: repeating-linear-gradient(135deg, transparent 0 10px, #8883 10px 13px);
    content: '';
    pointer-events: none;
  }
  @media (min-width: 1400px) and (min-height: 850px) {
    .wall {
      zoom: 1.15;
    }
  }
  @media (min-width: 1900px) and (min-height: 1000px) {
    .wall {
      zoom: 1.4;
    }
  }
  @media (min-width: 3000px) and (min-height: 1900px) {
    .wall {
      zoom: 2.6;
    }
  }
  @media (max-width: 760px) {
    .frame {
      flex-direction: column-reverse;
    }
  }
</style>
