<script lang="ts">
  import { Resource } from '../../../api/resource.svelte';
  import { byName, call, children, create } from '../../../api/tree';
  import { base, slug } from '../../../format/paths';
  import Copy from '../../../ui/Copy.svelte';
  import Dialog from '../../../ui/Dialog.svelte';
  import Credentials, { generate, type Login } from './Credentials.svelte';
  import TemplateFields, { type Template } from './TemplateFields.svelte';
  import { askedSetupCommand } from '../../network/probes';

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
  let template = $state<Template>();
  /** The passwords and tokens of a tenant from a template. An earlier attempt's are empty. */
  let credentials = $state<{ kind: string; name: string; value: string }[]>();
  const done = $derived(login ?? credentials);
  const name = $derived(typedName ?? slug(label).replace(/[^a-z0-9]+/g, '-'));

  async function addFrom({ file, text, variables, secrets }: Template) {
    const values = JSON.stringify(Object.fromEntries(variables.map((v) => [v.name, v.value])));
    const texts = { name, file, template: text, variables: values, secrets, ...(worker && { worker }) };
    credentials = JSON.parse(String(byName((await call('/system:add_tenant', { texts })).results).credentials));
  }

  async function add() {
    if (template) return addFrom(template);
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
  title={done ? `${label || name} is ready` : 'Add tenant'}
  submit="Add tenant"
  onsubmit={done ? undefined : add}
  {close}
>
  {#if login}<Credentials {login} />
  {:else if credentials}
    {#each credentials as one (one.kind + one.name)}
      {#if !one.value}<p class="hint">The {one.kind} {one.name} was added earlier.</p>
      {:else if one.kind === 'user'}<Credentials login={{ user: one.name, password: one.value }} />
      {:else}
        <div class="field">
          <span>Run this at the probe {one.name}, with the banyan package installed</span>
          <Copy label="probe command" text={askedSetupCommand(one.value, one.name)} />
          <p class="hint">It grants what the template asks for. It is not shown again.</p>
        </div>
      {/if}
    {/each}
  {:else}
    <div class="columns">
      {#if !template}<label class="field"><span>Label</span><input class="input" bind:value={label} /></label>{/if}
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
    <TemplateFields bind:template />
    {#if !template}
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
    {/if}
    <div class="columns">
      {#if !template}
        <label class="field">
          <span>History in MiB</span><input class="input" type="number" min="1" required bind:value={storage} />
        </label>
      {/if}
      {#if workers.value?.length}
        <div class="field">
          <label for="tenant-worker">Worker</label>
          <select id="tenant-worker" class="input" bind:value={worker}>
            <option value="">The least loaded</option>
            {#each workers.value as one (one)}<option>{one}</option>{/each}
          </select>
          {#if !template}<label class="row">
              <input type="checkbox" bind:checked={reserve} />Reserve it for this tenant
            </label>{/if}
        </div>
      {/if}
    </div>
  {/if}
</Dialog>
