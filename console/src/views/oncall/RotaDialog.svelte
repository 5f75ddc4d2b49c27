<!-- Adds a rota, or edits the one given. -->
<script lang="ts">
  import { untrack } from 'svelte';
  import { Resource } from '../../api/resource.svelte';
  import { change, children, create, records } from '../../api/tree';
  import { lossesOf } from '../../api/withdrawal';
  import type { Context } from '../../api/types';
  import { base, join, parent, slug, title } from '../../format/paths';
  import { HOUR, localDate } from '../../format/time';
  import SitePicker from '../../forms/SitePicker.svelte';
  import { clock } from '../../state/clock.svelte';
  import { toast } from '../../state/overlays.svelte';
  import { route } from '../../state/route.svelte';
  import { zone } from '../../state/zone.svelte';
  import Dialog from '../../ui/Dialog.svelte';
  import Icon from '../../ui/Icon.svelte';
  import LayerFields from './LayerFields.svelte';
  import { layerOf, layersTable, shortShift } from './layers';
  import ZoneInput from './ZoneInput.svelte';

  let { context, close }: { context?: Context; close: () => void } = $props();

  const saved = untrack(() => context);
  const stored = (name: string) => saved?.settings.find((setting) => setting.name === name)?.value;
  const text = (name: string, otherwise = '') => String(stored(name) ?? otherwise);
  const lastMorning = `${localDate(clock.read() - 9 * HOUR)} 09:00`;

  let site = $state(saved ? parent(parent(saved.path)) : '/');
  let label = $state(saved?.label ?? '');
  let timezone = $state(text('timezone', zone.name));
  let holidays = $state(text('holidays'));
  let first = $state(
    layerOf({
      users: text('users'),
      shift: shortShift(text('shift', '7d')),
      start: text('start', lastMorning),
      hours: text('hours'),
    }),
  );
  const layers = $state(records(stored('layers')).map((row) => layerOf(row)));

  // Names can be typed where the node's users are hidden.
  const accounts = new Resource((signal) => children(join(site, 'users'), {}, signal));
  const users = $derived(accounts.value?.children.filter((c) => c.kind === 'user').map((c) => base(c.path)) ?? []);

  async function save() {
    const texts = { shift: first.shift };
    const values = {
      users: first.users,
      start: first.start.replace('T', ' '),
      hours: first.hours,
      timezone,
      holidays,
      layers: layersTable(layers),
    };
    const path = saved?.path ?? join(site, 'rotas', slug(label) || `rota-${clock.read().toString(36)}`);
    const body = { label, settings: values, texts };
    const [handover] = saved ? await lossesOf({ path, change: body }) : [];
    if (saved) await change(path, saved.revision, body);
    else await create(path, 'rota', label, { values, texts });

    toast(handover ? `Rota saved. ${handover}` : 'Rota saved');
    close();
    route.go(route.with({ rota: path }));
  }
</script>

<Dialog help="kind/rota" title={saved ? `Edit ${title(saved)}` : 'Add rota'} onsubmit={save} wide {close}>
  <div class="columns">
    <label class="field"><span>Label</span><input class="input" required={!saved} bind:value={label} /></label>
    <ZoneInput bind:value={timezone} />
    {#if !saved}<SitePicker label="Node" bind:site />{/if}
  </div>
  <LayerFields bind:layer={first} {users} isBase />
  <p class="hint">
    Times are in the rota's time zone. Turns count from the first, so a change of the users can change who is on call
    now.
  </p>
  {#each layers as layer, i (layer)}
    <div class="boxed pad stack" role="group" aria-label="Layer {i + 1}">
      <div class="row">
        <p class="grow"><strong>Layer {i + 1}</strong> <span class="hint">wins over the rotations above</span></p>
        <button
          type="button"
          class="button quiet icon"
          aria-label="Remove layer {i + 1}"
          onclick={() => layers.splice(i, 1)}
        >
          <Icon name="remove" />
        </button>
      </div>
      <LayerFields bind:layer={() => layer, (edited) => (layers[i] = edited)} {users} />
    </div>
  {/each}
  <div>
    <button type="button" class="button compact" onclick={() => layers.push(layerOf())}>
      <Icon name="add" size={13} />Add layer
    </button>
  </div>
  {#if layers.length}
    <label class="field">
      <span>Holidays</span><input class="input" placeholder="e.g. 12-25, 2030-04-19" bind:value={holidays} />
    </label>
  {/if}
</Dialog>
