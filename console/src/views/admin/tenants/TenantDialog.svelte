<script lang="ts">
  import { Resource } from '../../../api/resource.svelte';
  import { children, create } from '../../../api/tree';
  import { base, slug } from '../../../format/paths';
  import Dialog from '../../../ui/Dialog.svelte';
  import Credentials, { generate, type Login } from './Credentials.svelte';

  let { close }: { close: () => void } = $props();

  const workers = new Resource((signal) =>
    children('/workers', {}, signal).then(
      (page) => page.children.map((c) => base(c.path)),
      (): string[] => [],
    ),
  );

  let label = $state('');
  let typedName = $state<string>();
  let allow = $state('');
  let worker = $state('');
  let reserve = $state(false);
  let [devices, events, storage] = $state([100, 6000, 100]);
  let created = '';
  let login = $state<Login>();
  const name = $derived(typedName ?? slug(label).replace(/[^a-z0-9]+/g, '-'));

  async function add() {
    const path = `/tenants/${name}`;
    const texts = {
      allow,
      max_devices: String(devices),
      max_contexts: String(Math.max(5000, 50 * devices)),
      max_events: String(events),
      max_storage: String(storage * 2 ** 20),
      ...(worker && { worker }),
      ...(reserve && { reserve_worker: 'true' }),
    };
    // If only the second step fails, the next attempt repeats only that.
    if (created !== path) await create(path, 'tenant', label, { values: {}, texts });
    created = path;
    login = await generate(path, 'add', { name: 'admin', right: 'administer' });
  }
</script>

<Dialog
  help="kind/tenant"
  title={login ? `${label || name} is ready` : 'Add tenant'}
  submit="Add tenant"
  onsubmit={login ? undefined : add}
  {close}
>
  {#if login}<Credentials {login} />
  {:else}
    <div class="columns">
      <label class="field"><span>Label</span><input class="input" bind:value={label} /></label>
      <label class="field">
        <span>Name</span><input
          class="input mono"
          required
          autocapitalize="off"
          value={name}
          oninput={(e) => (typedName = e.currentTarget.value)}
        />
      </label>
    </div>
    <div class="field">
      <label for="tenant-allow">May connect to</label>
      <input id="tenant-allow" class="input mono" placeholder="e.g. 10.1.0.0/16, public:443" bind:value={allow} />
      <p class="hint">Its devices and channels reach only these addresses. “public” is the Internet.</p>
    </div>
    <div class="columns">
      <label class="field">
        <span>Devices</span><input class="input" type="number" min="0" required bind:value={devices} />
      </label>
      <label class="field">
        <span>Events a minute</span><input class="input" type="number" min="0" required bind:value={events} />
      </label>
    </div>
    <div class="columns">
      <label class="field">
        <span>History in MiB</span><input class="input" type="number" min="1" required bind:value={storage} />
      </label>
      {#if workers.value?.length}
        <div class="field">
          <label for="tenant-worker">Worker</label>
          <select id="tenant-worker" class="input" bind:value={worker}>
            <option value="">The least loaded</option>
            {#each workers.value as one (one)}<option>{one}</option>{/each}
          </select>
          <label class="row"><input type="checkbox" bind:checked={reserve} />Reserve it for this tenant</label>
        </div>
      {/if}
    </div>
  {/if}
</Dialog>
