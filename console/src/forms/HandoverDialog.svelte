<!-- Gives a device to another site, and asks for the secrets that no node can read from another. -->
<script lang="ts">
  import { Resource } from '../api/resource.svelte';
  import { handOver, previewHandover } from '../api/sites';
  import { toast } from '../state/overlays.svelte';
  import { route } from '../state/route.svelte';
  import Dialog from '../ui/Dialog.svelte';
  import References from './References.svelte';
  import SitePicker from './SitePicker.svelte';

  /** `root` is the path of the site that has the device now. */
  let { path, root, name, close }: { path: string; root: string; name: string; close: () => void } = $props();

  let site = $derived(root);
  let below = $derived(root === '/' ? path : path.slice(root.length));
  let rights = $state(true);
  let none = $state(false);
  const typed: Record<string, string> = $state({});
  const to = $derived(site === '/' ? below : site + below);

  const TYPING_PAUSE = 400;
  const preview = new Resource(async (signal) => {
    const request = { path, to, rights };
    if (site === root) return undefined;
    await new Promise((resolve) => setTimeout(resolve, TYPING_PAUSE));
    return previewHandover(request, signal);
  });
  const checked = $derived(site === root || preview.problem ? undefined : preview.value);
  const secrets = $derived(Object.fromEntries(Object.entries(typed).filter(([, value]) => value && !none)));
  const lacksSecrets = $derived(Boolean(checked?.secrets?.length) && !none && Object.keys(secrets).length === 0);

  async function save() {
    await handOver({ path, to, rights, secrets, no_secrets: none });
    toast(`Handed ${name} over`);
    route.replace(route.params.context ? route.with({ context: to }) : route.with({ path: to }));
    close();
  }
</script>

<Dialog
  help="form/handover"
  title="Hand {name} over"
  submit="Hand over"
  disabled={!checked || lacksSecrets}
  onsubmit={save}
  {close}
>
  <SitePicker label="To the site" bind:site />
  <label class="field">
    <span>Path there</span><input class="input mono" required bind:value={below} /><span class="hint">
      It keeps its settings, tags, charts and the ports in use. Open alerts end, and are raised anew.
    </span>
  </label>
  {#if site !== root}
    <label class="row">
      <input type="checkbox" bind:checked={rights} /> Rights follow: rewrite access rules and exports
    </label>
    <div aria-live="polite">
      {#if preview.problem}
        <p class="small toned wrap" data-tone="warning">{preview.problem.message}</p>
      {:else if checked}
        <References references={checked.references ?? []} />
      {:else}
        <p class="hint">Checking it with the new site…</p>
      {/if}
    </div>
  {/if}
  {#if checked?.secrets?.length}
    <p class="soft small">Secrets cannot be read from the old site. Enter those that the device has.</p>
    {#each checked.secrets as secret (secret)}
      <label class="field">
        <span>{secret}</span>
        <input class="input" type="password" autocomplete="new-password" disabled={none} bind:value={typed[secret]} />
      </label>
    {/each}
    <label class="row"><input type="checkbox" bind:checked={none} /> It has no secrets</label>
  {/if}
</Dialog>
