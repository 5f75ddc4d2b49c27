<!-- Moves a site below a region: previews that, shows the command for the site, and watches it arrive. -->
<script lang="ts">
  import { Resource } from '../api/resource.svelte';
  import { ask, byName, call, records } from '../api/tree';
  import { join, within } from '../format/paths';
  import { useSites } from '../state/overview.svelte';
  import { route } from '../state/route.svelte';
  import Dialog from '../ui/Dialog.svelte';
  import ProbeCommand from '../views/network/ProbeCommand.svelte';
  import { mayInviteAt } from '../views/network/probes';
  import MovePreview, { typingPause } from './MovePreview.svelte';
  import SitePicker from './SitePicker.svelte';

  let { path, name, close }: { path: string; name: string; close: () => void } = $props();

  const sites = useSites();
  const isRegion = (root: string) => root !== '/' && !within(root, path) && mayInviteAt(root);

  let region = $state(sites.remote.map((site) => site.path).find(isRegion) ?? '');
  let to = $derived(join(region, 'sites', path.slice(path.lastIndexOf('/') + 1)));
  let addresses = $state('');
  let rights = $state(true);
  let force = $state(false);
  let prepared = $state.raw<{ token?: string; expires?: string; replaces?: string }>();

  const preview = new Resource(async (signal) => {
    if (!region || prepared) return undefined;
    const asked = { path, to, rights: String(rights) };
    await typingPause();
    return records((await ask('/links:preview_move', asked, signal)).references).map((row) => ({
      ...row,
      node: row.node ?? '',
      outcome: row.outcome ?? '',
      path: row.path?.startsWith('/') ? row.path : row.node,
    }));
  });
  const progress = new Resource(async (signal) => {
    if (!prepared) return undefined;
    return { move: records((await ask('/links:moves', {}, signal)).moves).find((row) => row.path === path) };
  }, 1000);
  const ended = $derived(progress.value !== undefined && !progress.value.move);
  const moved = $derived(ended && !sites.remote.some((site) => site.path === path));

  async function prepare() {
    const texts = { path, to, rights: String(rights), force: String(force), ...(addresses ? { addresses } : {}) };
    prepared = byName((await call('/links:move_site', { texts })).results);
  }

  function leave() {
    if (moved) route.replace(route.to('tree', { path: to }));
    close();
  }
</script>

<Dialog
  help="form/relink-site"
  title="Move {name} below a region"
  submit="Prepare move"
  onsubmit={prepared || !region ? undefined : prepare}
  disabled={!preview.value || Boolean(preview.problem)}
  wide
  close={leave}
>
  {#if !region}
    <p class="soft">There is no other node that you administer. Add the region as a probe first.</p>
  {:else if !prepared}
    <p class="soft">The site’s administrator accepts with one command. The old link stays until the new one is up.</p>
    <div class="columns">
      <SitePicker label="Region" offers={isRegion} bind:site={region} />
      <label class="field"><span>New path</span><input class="input mono" required bind:value={to} /></label>
    </div>
    <label class="field">
      <span>Address that the site dials</span>
      <input class="input mono" placeholder="By default the region’s own" bind:value={addresses} />
    </label>
    <label class="row">
      <input type="checkbox" bind:checked={force} /> Finish even if less of the site arrives, or settings stop covering it
    </label>
    <MovePreview {preview} bind:rights />
  {:else if ended}
    <p role="status">{moved ? `${name} has moved to ${to}.` : 'The move has ended.'}</p>
  {:else}
    {#if prepared.token}
      <ProbeCommand
        caption="Run this at the site, signed in as its administrator."
        command="echo {prepared.token} | banyan join - --replaces {prepared.replaces}"
        expires={prepared.expires ?? ''}
      />
    {/if}
    {#if progress.problem}
      <p class="notice" data-tone="unknown">The progress is not known: {progress.problem.message}</p>
    {:else if progress.value?.move}
      <p class="notice" role="status" data-tone={progress.value.move.state === 'blocked' ? 'warning' : 'normal'}>
        The move is {progress.value.move.state}: {progress.value.move.detail}.
      </p>
    {/if}
    <p class="hint">It goes on if you close this. Watch or cancel it under Sites › More › Moves.</p>
  {/if}
</Dialog>
