<!-- Adds a rota, or edits the one given. -->
<script lang="ts">
  import { untrack } from 'svelte';
  import { Resource } from '../../api/resource.svelte';
  import { change, children, create, records } from '../../api/tree';
  import { lossesOf } from '../../api/withdrawal';
  import type { Context } from '../../api/types';
  import { base, join, parent, slug, title } from '../../format/paths';
  import { HOUR, localDate } from '../../format/time';
  import { items } from '../../forms/paths';
  import { freeName, mayRoute, routeTo } from '../../forms/routing';
  import SitePicker from '../../forms/SitePicker.svelte';
  import { clock } from '../../state/clock.svelte';
  import { toast, toastFailure } from '../../state/overlays.svelte';
  import { route } from '../../state/route.svelte';
  import { session } from '../../state/session.svelte';
  import { ownRoot, tenantUsers } from '../../state/tenant';
  import Dialog from '../../ui/Dialog.svelte';
  import Icon from '../../ui/Icon.svelte';
  import { addMail } from '../admin/sections';
  import LayerFields from './LayerFields.svelte';
  import { layerOf, layersTable, shortShift } from './layers';
  import { loadReach, makeReachable, needsPersonalChannel, pagesWithoutMail } from './reach';
  import ZoneInput from './ZoneInput.svelte';

  interface Props {
    context?: Context;
    /** The node at which a new one is proposed. */
    at?: string;
    /** Gets the new path, for the form of a route that has opened this one. */
    done?: (path: string) => void;
    close: () => void;
  }
  let { context, at = ownRoot(), done, close }: Props = $props();

  const saved = untrack(() => context);
  const stored = (name: string) => saved?.settings.find((setting) => setting.name === name)?.value;
  const text = (name: string, otherwise = '') => String(stored(name) ?? otherwise);
  const lastMorning = `${localDate(clock.read() - 9 * HOUR)} 09:00`;

  let site = $state(saved ? parent(parent(saved.path)) : untrack(() => at));
  let label = $state(saved ? (saved.label ?? '') : 'On call');
  let timezone = $state(text('timezone', ''));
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
  const accounts = new Resource(async (signal) => {
    if (site === session.tenant?.home) return tenantUsers(signal);
    const page = await children(join(site, 'users'), {}, signal);
    return page.children.filter((c) => c.kind === 'user').map((c) => base(c.path));
  });
  const users = $derived(accounts.value ?? []);

  const named = $derived([...new Set([first, ...layers].flatMap((layer) => items(layer.users)))]);
  // An existing rota can be changed without first repairing those who are already in it.
  const earlier = untrack(() => named);
  const newcomers = $derived(
    site === ownRoot() ? named.filter((user) => users.includes(user) && !earlier.includes(user)).join(',') : '',
  );
  const reach = new Resource((signal) => loadReach(items(newcomers), signal));
  const addresses = $state<Record<string, string>>({});
  const routable = $derived(!saved && !done && mayRoute(site));
  let routed = $state(true);

  async function save() {
    await makeReachable(items(newcomers), addresses);
    const texts = { shift: first.shift };
    const values = {
      users: first.users,
      start: first.start.replace('T', ' '),
      hours: first.hours,
      timezone,
      holidays,
      layers: layersTable(layers),
    };
    const path = saved?.path ?? join(site, 'rotas', await freeName(join(site, 'rotas'), slug(label) || 'rota'));
    const body = { label, settings: values, texts };
    const [handover] = saved ? await lossesOf({ path, change: body }) : [];
    if (saved) await change(path, saved.revision, body);
    else await create(path, 'rota', label, { values, texts });
    if (routable && routed) await routeTo(site, path).catch(toastFailure);

    toast(handover ? `Rota saved. ${handover}` : 'Rota saved');
    if (done) done(path);
    else route.go(route.view === 'oncall' ? route.with({ rota: path }) : route.to('oncall', { rota: path }));
    close();
  }
</script>

<Dialog help="kind/rota" title={saved ? `Edit ${title(saved)}` : 'Add rota'} onsubmit={save} wide {close}>
  <div class="columns">
    <label class="field"><span>Label</span><input class="input" required={!saved} bind:value={label} /></label>
    <ZoneInput bind:value={timezone} />
    {#if !saved && !session.tenant}<SitePicker label="Node" bind:site />{/if}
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
  {#if reach.value && pagesWithoutMail(reach.value)}
    <p class="notice" data-tone="warning">
      Nothing reaches {reach.value.unreachable.map(({ user }) => user).join(', ')} until they enter an address under On-call
      › Your addresses.
    </p>
  {:else if reach.value?.unreachable.length}
    {const { unreachable, channel } = $derived(reach.value)}
    {#each unreachable.filter(({ settings }) => !settings.email) as { user } (user)}
      <label class="field">
        <span>Mail address of {user}</span><input class="input" type="email" required bind:value={addresses[user]} />
      </label>
    {/each}
    {#if !channel}
      <p class="notice row" data-tone="warning">
        <span class="grow">There is no mail channel yet.</span>
        <button type="button" class="button compact" onclick={() => addMail(reach.refresh)}>Set up mail</button>
      </p>
    {:else if needsPersonalChannel(reach.value)}
      <p class="hint">The channel {base(channel)} will then also deliver to users' own addresses.</p>
    {/if}
  {/if}
  {#if routable}
    <label class="choice">
      <input type="checkbox" bind:checked={routed} /><span>
        Send all warnings and worse to whoever is on call <span class="hint">
          This adds a route, which you can narrow later.
        </span>
      </span>
    </label>
  {/if}
</Dialog>
