<!-- A hole, or the same hole at several sites, with what can be done about it. -->
<script lang="ts">
  import { remove } from '../../api/tree';
  import { toastRemoved } from '../../changes/removal';
  import { withoutCommands } from '../../format/hints';
  import { base } from '../../format/paths';
  import { plural } from '../../format/words';
  import { openDialog } from '../../state/overlays.svelte';
  import { useSites } from '../../state/overview.svelte';
  import { route } from '../../state/route.svelte';
  import { session } from '../../state/session.svelte';
  import Confirm from '../../ui/Confirm.svelte';
  import Status from '../../ui/Status.svelte';
  import AcceptDialog from './AcceptDialog.svelte';
  import { oneForEachSite, toneOfCoverage, type Group } from './coverage';
  import { HINTS, mayCreateIn, remedyOf } from './remedies';

  let { group, labels }: { group: Group; labels: Map<string, string | undefined> } = $props();

  const NAMED = 4;
  const QUESTIONS: Record<string, string> = {
    notified: 'Who is told',
    routes: 'Routes',
    settings: 'Settings',
    history: 'History',
    watched: 'What is watched',
  };

  const sites = useSites();
  const [hole] = $derived(group);
  const atSites = $derived(oneForEachSite(group));
  const several = $derived(atSites.length > 1);
  let unfolded = $state(false);
  const remedy = $derived(remedyOf(group));
  const devices = $derived(group.flatMap((one) => one.devices ?? []));
  const acceptAt = $derived(['/', ...(several ? [] : [hole.site])].find((site) => mayCreateIn(site, '/coverage')));
  const hint = $derived(HINTS.get(hole.cause) ?? withoutCommands(hole.remedy));
  const sentence = (text: string) => `${text.charAt(0).toUpperCase()}${text.slice(1)}.`;

  const reopen = (path: string) =>
    openDialog(Confirm, {
      title: 'Reopen this hole?',
      text: `${path} is removed, and all the holes that it accepts count again.`,
      submit: 'Reopen',
      run: () => remove(path).then(() => toastRemoved(path, [path])),
    });
</script>

<li>
  <span class="state"><Status word={hole.state} tone={toneOfCoverage(hole.state, hole.aspect)} /></span>
  <div class="where">
    <strong><bdi>{several ? plural(atSites.length, 'site') : sites.titleOf(hole.node)}</bdi></strong>
    <p class="hint">{QUESTIONS[hole.aspect] ?? hole.aspect}</p>
  </div>
  <div class="about">
    <p>{sentence(hole.detail)}</p>
    <p class="hint">
      {#if hole.accepted_by}Reason: <bdi>{hole.reason}</bdi>
      {:else}
        {#each sentence(hint).split('`') as part, i (i)}{#if i % 2}<code>{part}</code>{:else}{part}{/if}{/each}
      {/if}
    </p>
  </div>
  <div class="row wrapping devices">
    {#if several}
      {#each unfolded ? atSites : atSites.slice(0, NAMED - 1) as one (one.site)}
        <a class="badge" href={route.to('coverage', { path: one.site })}><bdi>{sites.titleOf(one.node)}</bdi></a>
      {/each}
      {#if !unfolded && atSites.length >= NAMED}
        <button class="link small" onclick={() => (unfolded = true)}>and {atSites.length - NAMED + 1} more</button>
      {/if}
    {:else}
      {#each devices.slice(0, NAMED) as path (path)}
        <a class="badge" title={path} href={route.panel({ context: path })}>
          <bdi>{labels.get(path) || base(path)}</bdi>
        </a>
      {:else}
        {#if hole.aspect !== 'routes'}<span class="muted">The whole site</span>{/if}
      {/each}
      {#if devices.length > NAMED}
        <a class="link small" href={route.to('coverage', { show: 'devices', path: hole.path })}>
          and {devices.length - NAMED} more
        </a>
      {/if}
    {/if}
  </div>
  <div class="row actions">
    {#if hole.accepted_by}
      {const by = $derived(hole.accepted_by)}
      {#if session.can(by, 'configure')}<button class="button compact quiet" onclick={() => reopen(by)}>
          Reopen
        </button>{/if}
    {:else}
      {#if remedy}<button class="button compact" onclick={remedy.run}>{remedy.label}</button>{/if}
      {#if acceptAt}
        <button class="button compact quiet" onclick={() => openDialog(AcceptDialog, { group, at: acceptAt })}>
          Accept…
        </button>
      {/if}
    {/if}
  </div>
</li>

<style>
  li {
    display: flex;
    flex-wrap: wrap;
    align-items: flex-start;
    gap: 4px 16px;
    padding: 10px 16px;
    border-bottom: 1px solid var(--line);
    overflow-wrap: anywhere;
  }
  .state {
    width: 88px;
  }
  .where {
    width: 144px;
  }
  .about {
    flex: 3 1 280px;
  }
  .devices {
    flex: 1 1 120px;
    gap: 4px;
    min-width: 0;
  }
  .devices .badge {
    height: 24px;
  }
  .actions {
    justify-content: flex-end;
    width: 208px;
  }
</style>
