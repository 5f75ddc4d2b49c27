<!-- Adds a status page and publishes it, or edits one. -->
<script lang="ts">
  import { untrack } from 'svelte';
  import { Action } from '../../api/resource.svelte';
  import { call, change, create } from '../../api/tree';
  import type { Value } from '../../api/types';
  import { slug } from '../../format/paths';
  import { toast, toastFailure } from '../../state/overlays.svelte';
  import { session } from '../../state/session.svelte';
  import Dialog from '../../ui/Dialog.svelte';
  import { encoded } from '../dashboards/plans';
  import { asTable, newPath, publicUrl, tenantOfPage, type StatusPage } from './pages';
  import ServicePicker from './ServicePicker.svelte';

  let { page, close }: { page?: StatusPage; close: () => void } = $props();

  const stored = untrack(() => page);
  const action = new Action();
  let title = $state(stored?.title ?? '');
  let typedName = $state<string>();
  let rows = $state(stored?.rows.map((row) => ({ ...row })) ?? []);
  let timezone = $state(stored?.timezone ?? '');
  let files = $state<FileList>();
  let dropsLogo = $state(false);

  const name = $derived(typedName ?? (slug(title) || 'main'));
  const path = $derived(stored?.path ?? newPath(name));
  const zones = $derived(new Set([timezone, 'UTC', ...Intl.supportedValuesOf('timeZone')]));

  async function save() {
    const settings: Record<string, Value> = { title, timezone, services: asTable(rows) };
    const logo = files?.[0];
    if (logo) settings.logo = await encoded(logo, 256 * 1024, 2048);
    else if (dropsLogo) settings.logo = null;

    if (stored) await change(path, stored.revision, { settings });
    else await create(path, 'status-page', '', { values: settings, texts: {} });
    close();
  }

  async function publish() {
    const address = `${path}:publish`;
    await save();
    await call(address).then(() => toast('The status page is public'), toastFailure);
  }

  function saveOnly({ currentTarget }: { currentTarget: HTMLButtonElement }) {
    if (currentTarget.form?.reportValidity()) void action.run(save);
  }
</script>

<Dialog
  help="kind/status-page"
  title={stored ? `Edit ${stored.title}` : 'New status page'}
  submit={stored ? 'Save' : 'Publish'}
  disabled={rows.length === 0}
  onsubmit={stored ? save : publish}
  {action}
  {close}
>
  <!-- Enter in a field presses a form's first submit button, and must not publish. -->
  {#if !stored}<button hidden disabled aria-label="None"></button>{/if}
  <div class="columns">
    <label class="field"><span>Title</span><input class="input" dir="auto" required bind:value={title} /></label>
    {#if !stored && !session.tenant}
      <label class="field">
        <span>Name in the address</span><input
          class="input mono"
          required
          autocapitalize="off"
          value={name}
          oninput={(e) => (typedName = e.currentTarget.value)}
        />
      </label>
    {/if}
  </div>
  <ServicePicker bind:rows tenant={tenantOfPage(path)} />
  <div class="columns">
    <label class="field">
      <span>Logo</span><input type="file" accept="image/png,image/jpeg,image/webp" bind:files />
    </label>
    <label class="field">
      <span>Time zone</span>
      <select class="input" bind:value={timezone}>
        {#each zones as one (one)}<option value={one}>{one || "The node's"}</option>{/each}
      </select>
    </label>
  </div>
  {#if stored?.hasLogo}
    <label class="row"><input type="checkbox" bind:checked={dropsLogo} />Remove the present logo</label>
  {/if}
  <p class="hint wrap">Once it is published, anybody can open {publicUrl(path)}. It reads with your rights.</p>
  {#snippet footer()}
    {#if !stored}
      <button type="button" class="button" disabled={rows.length === 0 || action.busy} onclick={saveOnly}>
        Save as draft
      </button>
    {/if}
  {/snippet}
</Dialog>

<style>
  [type='file'] {
    min-width: 0;
    max-width: 100%;
  }
</style>
