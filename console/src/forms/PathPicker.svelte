<!-- Chooses contexts by searching. Without `kind`, it offers sites, folders and devices until the user types. -->
<script lang="ts">
  import { untrack } from 'svelte';
  import { Resource } from '../api/resource.svelte';
  import { find, isListed } from '../api/tree';
  import { fromHome } from '../format/home';
  import { title as titleOf, within } from '../format/paths';
  import { useSites } from '../state/overview.svelte';
  import Dialog from '../ui/Dialog.svelte';
  import SearchField from '../ui/SearchField.svelte';
  import Loaded from '../ui/Loaded.svelte';
  import { deviceFolders } from './paths';

  interface Props {
    title: string;
    /** Only contexts at and below it are offered. */
    root: string;
    /** Kinds, separated by commas. */
    kind?: string;
    single?: boolean;
    chosen: string[];
    onchoose: (paths: string[]) => void;
    close: () => void;
  }
  let { title, root, kind, single = false, chosen, onchoose, close }: Props = $props();

  const sites = useSites();
  const group = $props.id();
  let text = $state('');
  let picked = $state(untrack(() => [...chosen]));

  const found = new Resource((signal) =>
    find({ text: text.trim(), path: root, kind: kind ?? (text.trim() ? '' : 'device'), limit: 100 }, signal),
  );
  const folders = new Resource(async (signal) => (kind ? [] : deviceFolders(root, signal)));
  const places = $derived(
    [
      ...(kind ? [] : sites.remote)
        .filter((site) => site.path !== root && within(site.path, root))
        .map((site) => ({ path: site.path, label: sites.title(site), kind: 'site' })),
      ...(folders.value ?? []).map((path) => ({ path, label: '', kind: 'folder' })),
    ].filter((place) => `${place.label} ${place.path}`.toLowerCase().includes(text.trim().toLowerCase())),
  );
  const isPlace = (path: string) => places.some((place) => place.path === path);

  function toggle(path: string) {
    picked = single ? [path] : picked.includes(path) ? picked.filter((one) => one !== path) : [...picked, path];
  }

  async function choose() {
    const paths = [...picked];
    onchoose(paths);
    close();
  }
</script>

<Dialog {title} submit="Choose" onsubmit={choose} {close}>
  <SearchField label="Search" placeholder="Search by name or path" bind:value={text} grow={false} />
  <Loaded from={found}>
    {#snippet children(page)}
      <div class="stack tight">
        {#each [...places, ...page.children.filter((c) => isListed(c) && !isPlace(c.path))] as one, i (i)}
          <label class="choice">
            <input
              type={single ? 'radio' : 'checkbox'}
              name={group}
              checked={picked.includes(one.path)}
              onchange={() => toggle(one.path)}
            />
            <span class="grow wrap"><bdi>{titleOf(one)}</bdi> <span class="hint">{fromHome(one.path)}</span></span>
            <span class="badge">{one.kind}</span>
          </label>
        {:else}<p class="muted">Nothing {text ? 'matches' : 'to choose from'}.</p>{/each}
        {#if page.next}<p class="hint">There are more. Type to narrow the list.</p>{/if}
      </div>
    {/snippet}
  </Loaded>
  {#snippet footer()}<span class="muted">{picked.length} chosen</span>{/snippet}
</Dialog>

<style>
  .choice {
    padding-block: 6px;
  }
</style>
