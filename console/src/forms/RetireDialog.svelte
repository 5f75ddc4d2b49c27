<!-- Removes a site for good, after showing what goes and what stays. -->
<script lang="ts">
  import { Resource } from '../api/resource.svelte';
  import { previewRetirement, retire } from '../api/sites';
  import { toast, toastFailure } from '../state/overlays.svelte';
  import { route } from '../state/route.svelte';
  import Dialog from '../ui/Dialog.svelte';
  import Failure from '../ui/Failure.svelte';

  let { path, name, close }: { path: string; name: string; close: () => void } = $props();

  let deleteHistory = $state(false);
  const request = $derived({ path, delete_history: deleteHistory });
  const preview = new Resource((signal) => previewRetirement(request, signal));

  const GROUPS = [
    { title: 'What goes', outcomes: ['removed', 'cancelled'] },
    { title: 'What stays', outcomes: ['kept'] },
    { title: 'Settings that still name it', outcomes: ['left'] },
  ];

  async function save() {
    const lost = (await retire(request)).items.find((item) => item.what === 'samples');
    if (lost) toastFailure(new Error(`Retired ${name}, but its history is not whole: ${lost.detail}`));
    else toast(`Retired ${name}`);
    route.replace(route.params.context ? route.panel() : route.with({ path: '/' }));
    close();
  }
</script>

<Dialog
  help="form/retire"
  title="Retire {name}?"
  submit="Retire"
  danger
  wide
  disabled={!preview.value}
  onsubmit={save}
  {close}
>
  <p class="soft">This cannot be undone. Nothing changes on the site's own machine, but it can no longer connect.</p>
  <label class="row">
    <input type="checkbox" bind:checked={deleteHistory} /> Also delete the copy of its history
  </label>
  {#if preview.problem}
    <Failure problem={preview.problem} />
  {:else if !preview.value}
    <p class="hint">Looking for what belongs to it…</p>
  {:else}
    {#each GROUPS as { title, outcomes } (title)}
      {const items = $derived(preview.value.items.filter((item) => outcomes.includes(item.outcome)))}
      {#if items.length > 0}
        <section aria-label={title}>
          <h3>{title}</h3>
          <dl class="small">
            {#each items as item, i (i)}
              <dt class="soft">{item.what}</dt>
              <dd><code>{item.path}</code> <span class="soft">{item.detail}</span></dd>
            {/each}
          </dl>
        </section>
      {/if}
    {/each}
  {/if}
</Dialog>

<style>
  dl {
    display: grid;
    grid-template-columns: 72px 1fr;
    gap: 4px 12px;
    margin: 6px 0 0;
  }
  dt::first-letter {
    text-transform: uppercase;
  }
  dd {
    margin: 0;
    overflow-wrap: anywhere;
  }
</style>
