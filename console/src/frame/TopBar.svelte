<script lang="ts">
  import { helpOn } from '../api/help';
  import { live } from '../api/live.svelte';
  import { offsetName, timeOfDay } from '../format/time';
  import { alerts } from '../state/alerts.svelte';
  import { clock } from '../state/clock.svelte';
  import { loadDialog, openDialog, toastFailure } from '../state/overlays.svelte';
  import { useSites } from '../state/overview.svelte';
  import { toggleTheme } from '../state/preferences.svelte';
  import { route } from '../state/route.svelte';
  import { session } from '../state/session.svelte';
  import { zone } from '../state/zone.svelte';
  import HelpLink from '../ui/HelpLink.svelte';
  import Icon from '../ui/Icon.svelte';
  import Mark from '../ui/Mark.svelte';
  import Menu, { type MenuItem } from '../ui/Menu.svelte';
  import Palette from './Palette.svelte';
  import Silence from './Silence.svelte';
  import { enterWall } from './wall';
  import ZoneDialog from './ZoneDialog.svelte';

  let { wall }: { wall: boolean } = $props();

  const sites = useSites();
  const counts = $derived([
    ...(['critical', 'error', 'warning'] as const).map((tone) => ({
      tone,
      word: tone,
      count: alerts.count(tone),
      link: route.to('alerts', { severity: tone }),
    })),
    { tone: 'unknown' as const, word: 'unreachable', count: sites.unreachable.length, link: route.to('network') },
  ]);
  const chooseZone = () => openDialog(ZoneDialog, {});
  const place = $derived(zone.name.replaceAll('_', ' '));
  const topic = $derived(`view/${route.view}`);
  const account: MenuItem[] = [
    { label: 'Your account', icon: 'user', run: () => route.go(route.to('account')) },
    {
      label: 'Change password…',
      icon: 'key',
      run: () => loadDialog(import('../views/admin/PasswordDialog.svelte'), {}),
    },
    { label: 'Switch theme', icon: 'theme', run: toggleTheme },
    { label: 'Time zone…', icon: 'calendar', run: chooseZone },
    { label: 'Help', icon: 'help', run: () => window.open(helpOn(topic)) },
    { label: 'Sign out', icon: 'signOut', run: () => session.signOut().catch(toastFailure) },
  ];
</script>

<header class="row">
  <span class="row node" title="The node that you are signed in to">
    <span class="muted row"><Icon name="node" /></span><strong class="clip">
      <bdi>{sites.titleOf(session.nodeName)}</bdi>
    </strong>
  </span>
  {#if !wall}
    <button class="find row" aria-keyshortcuts="Control+K Meta+K" onclick={() => openDialog(Palette, {})}>
      <Icon name="search" /><span class="grow clip caption">Search or run a command</span><kbd class="wide-only">
        {navigator.userAgent.includes('Mac') ? '⌘' : 'Ctrl'} K
      </kbd>
    </button>
  {/if}
  <span class="grow"></span>
  <Silence />
  <div class={['row counts', { lost: live.lostSince }]}>
    {#each counts.filter((c) => c.count) as { tone, word, count, link } (word)}
      <a class="badge number" data-tone={tone} href={link}>
        <Mark {tone} size={10} />{count} <span class="caption">{word}</span>
      </a>
    {/each}
  </div>
  {#if zone.refused}
    <span class="badge refused" data-tone="warning" role="status">
      <Mark tone="warning" size={10} /><span class="clip">Unknown time zone: {zone.refused}</span>
    </span>
  {/if}
  {#if wall}
    <strong class="clock number">{timeOfDay(clock.now)}</strong>
    <span class="muted small clip" title={offsetName(clock.now)}>{place}</span>
    <a
      class="button quiet icon"
      href={route.with({ wall: undefined })}
      aria-label="Leave wall mode"
      title="Leave wall mode (Esc)"
    >
      <Icon name="close" />
    </a>
  {:else}
    {#if zone.name !== zone.browser}
      <button class="button quiet" title="Times are shown in {place}" onclick={chooseZone}>
        <span class="caption">{place},</span>
        {offsetName(clock.now)}
      </button>
    {/if}
    <button class="button quiet icon wide-only" aria-label="Wall mode" title="Wall mode" onclick={enterWall}>
      <Icon name="wall" />
    </button>
    <span class="row wide-only"><HelpLink {topic} /></span>
    <Menu label="Account of {session.who?.name}" trigger="button quiet account" items={account}>
      <span class="avatar"><Icon name="user" size={13} /></span><span class="wide-only">
        {session.who?.name}
      </span>
    </Menu>
  {/if}
</header>

<style>
  header {
    flex: none;
    height: 48px;
    padding: 0 8px 0 16px;
    border-bottom: 1px solid var(--line);
  }
  .node {
    margin-right: 12px;
    font-size: 14px;
  }
  .find {
    flex: 0 1 360px;
    height: 30px;
    padding: 0 6px 0 10px;
    border: 1px solid var(--line);
    border-radius: var(--radius);
    background: var(--surface);
    color: var(--text-3);
  }
  .find:hover {
    border-color: var(--line-strong);
  }
  .counts {
    flex: none;
    gap: 6px;
    margin-right: 4px;
  }
  .counts .badge {
    height: 24px;
    padding: 0 8px;
  }
  .lost {
    filter: grayscale(1);
  }
  .refused {
    flex: 0 1 auto;
    min-width: 0;
  }
  .clock {
    margin-left: 12px;
    font-size: 18px;
  }
  header :global(.account) {
    padding: 0 6px;
  }
  .avatar {
    display: grid;
    place-items: center;
    width: 22px;
    height: 22px;
    border-radius: 50%;
    background: var(--line-strong);
    color: var(--text);
  }
  @media (max-width: 760px) {
    header {
      gap: 4px;
    }
    .caption {
      position: absolute;
      width: 1px;
      height: 1px;
      overflow: hidden;
      clip-path: inset(50%);
    }
    .find {
      flex: none;
      order: 1;
      justify-content: center;
      width: 38px;
      height: 38px;
      padding: 0;
      border: 0;
      background: none;
    }
    header :global(.account) {
      order: 2;
    }
  }
</style>
