<!-- What a new node still lacks. It goes away when all is done, or when it is dismissed. -->
<script lang="ts">
  import { Resource } from '../api/resource.svelte';
  import { find, readExisting } from '../api/tree';
  import { loadDialog } from '../state/overlays.svelte';
  import { useSites } from '../state/overview.svelte';
  import { preferences } from '../state/preferences.svelte';
  import { route } from '../state/route.svelte';
  import Icon from '../ui/Icon.svelte';
  import { addDevice, addMail } from '../views/admin/sections';

  const sites = useSites();
  const count = async (path: string, kind: string, signal: AbortSignal) =>
    (await find({ path, kind, limit: 2 }, signal)).children.length;
  const state = new Resource(async (signal) => ({
    routes: await count('/routes', 'route', signal),
    users: await count('/users', 'user', signal),
    backups: (await readExisting(['/system'], 'backup_dir', signal)).get('/system')?.value,
  }));

  const hasFolder = $derived(String(state.value?.backups).startsWith('/'));
  const steps = $derived([
    { label: 'Monitor something', done: sites.all.some((site) => site.devices), run: () => addDevice() },
    { label: 'Get alerts by mail', done: state.value?.routes, run: () => addMail() },
    {
      label: 'Add a colleague',
      done: Number(state.value?.users) > 1,
      run: () => loadDialog(import('../views/admin/UserDialog.svelte'), {}),
    },
    { label: 'Turn on backups', done: hasFolder, run: () => route.go(route.to('backup')) },
  ]);

  // Only a browser that has seen the node empty is guided; for an established node, Coverage says what is missing.
  $effect(() => {
    if (!sites.value || !state.value) return;
    if (steps.every(({ done }) => done)) preferences.nextSteps = 'hidden';
    else preferences.nextSteps ||= steps[0]?.done ? 'hidden' : 'shown';
  });
</script>

{#if state.value && preferences.nextSteps === 'shown'}
  <section class="row wrapping" aria-label="Next steps">
    <strong>Next steps</strong>
    {#each steps as { label, done, run } (label)}
      <button class={['button', { quiet: done }]} title={done ? 'Done' : undefined} onclick={run}>
        <Icon name={done ? 'check' : 'add'} size={14} />{label}
      </button>
    {/each}
    <span class="grow"></span>
    <button class="button quiet" onclick={() => (preferences.nextSteps = 'hidden')}>Hide</button>
  </section>
{/if}

<style>
  section {
    flex: none;
    padding: 8px 16px;
    border-bottom: 1px solid var(--line);
    background: var(--surface);
  }
</style>
