<!-- Declares a dashboard's pickers. The widgets of one device follow a new picker, and outlive a removed one. -->
<script lang="ts">
  import { untrack } from 'svelte';
  import { Resource } from '../../api/resource.svelte';
  import { change } from '../../api/tree';
  import { plural } from '../../format/words';
  import { useSites } from '../../state/overview.svelte';
  import { route, type Params } from '../../state/route.svelte';
  import Dialog from '../../ui/Dialog.svelte';
  import Icon from '../../ui/Icon.svelte';
  import Loaded from '../../ui/Loaded.svelte';
  import { choicesOf, devicesOf, EVERY, paramOf, type Shown } from './choices.svelte';
  import { compact, widgetText, type Dashboard, type Picker } from './model';
  import { filled, follows, matches, rebound, type Scope } from './pickers';

  let { dashboard, scope, close }: { dashboard: Dashboard; scope: Scope; close: () => void } = $props();

  const MAX_PICKERS = 8;
  const sites = useSites();
  const before = untrack(() => dashboard.pickers);
  /** `stored` is the name that a picker has had, and `device` the path whose widgets a new one takes over. */
  const rows = $state<{ picker: Picker; stored?: string; device?: string }[]>(
    before.map((one) => ({ picker: { ...one }, stored: one.name })),
  );

  const devices = new Resource((signal) => devicesOf(dashboard, signal));
  const deviceAt = (path?: string) => devices.value?.find((one) => one.path === path);
  let begun = before.length > 0;
  $effect(() => {
    if (begun || !devices.value) return;
    begun = true;
    untrack(add);
  });

  function add() {
    const taken = rows.map((row) => row.picker.name);
    let count = 1;
    while (taken.includes(count > 1 ? `host${count}` : 'host')) count++;
    const picker = { name: count > 1 ? `host${count}` : 'host', pattern: '/devices/*' };
    const device = devices.value?.find((one) => !rows.some((row) => row.device === one.path));
    rows.push({ picker: { ...picker, ...like(device) }, device: device?.path ?? '' });
  }

  /** Offers the devices of the same kind, since only those have the same values. */
  function like(device?: Shown): Partial<Picker> {
    if (!device) return {};
    const manyTrees = sites.remote.length > 0 || !device.path.startsWith('/devices/');
    return { pattern: manyTrees ? '/**/devices/**' : '/devices/**', kind: device.kind };
  }

  const lists = new Resource((signal) =>
    Promise.all(rows.map(({ picker }) => choicesOf(dashboard.root, picker, signal).catch((error: Error) => error))),
  );

  function preview(list?: Awaited<ReturnType<typeof choicesOf>> | Error): string {
    if (!list || list instanceof Error) return list?.message ?? '…';
    const labels = list.all.map((one) => one.label);
    const some = labels.length > 4 ? [...labels.slice(0, 4), '…'] : labels;
    return `Offers ${labels.length}${list.partial ? ' or more' : ''}${some.length ? ': ' : ''}${some.join(', ')}`;
  }

  const widgets = $derived.by(() => {
    const removed = new Map([...scope].filter(([name]) => !rows.some((row) => row.stored === name)));
    let all = dashboard.widgets.map((widget) => filled(widget, removed));
    for (const { picker, device: path } of rows) {
      const device = deviceAt(path);
      if (device) all = all.map((widget) => rebound(widget, picker.name, device));
    }
    return all;
  });

  async function save() {
    const variables = JSON.stringify(
      rows.map(({ picker }) => compact({ ...picker, repeat: picker.repeat || undefined })),
    );
    const settings = { variables, widgets: widgetText(widgets) };
    await change(dashboard.context.path, dashboard.context.revision, { settings });

    // The charts go on showing the device that they showed.
    const params: Params = {};
    for (const { picker, stored, device } of rows) {
      const wasRepeated = Boolean(before.find((one) => one.name === stored)?.repeat);
      const kept = device && matches(picker.pattern, device) ? device : undefined;
      if (!stored || wasRepeated !== Boolean(picker.repeat)) params[paramOf(picker)] = picker.repeat ? EVERY : kept;
    }
    route.replace(route.with(params));
    close();
  }
</script>

<Dialog help="form/dashboard-variables" title="Pickers" onsubmit={save} disabled={!devices.value} wide {close}>
  <p class="soft">A picker lets the viewer choose a device, so that one dashboard serves them all.</p>
  <Loaded from={devices}>
    {#snippet children(shown)}
      {#each rows as row, i (row)}
        {const { picker } = $derived(row)}
        {const followers = $derived(widgets.filter((widget) => follows(widget, picker.name)).length)}
        <div class="stack tight picker" role="group" aria-label="Picker {i + 1}">
          <div class="columns">
            <label class="field">
              <span>Label</span><input class="input" placeholder="Host" bind:value={picker.label} />
            </label>
            {#if !row.stored && shown.length}
              <label class="field">
                <span>Takes the place of</span>
                <select
                  class="input"
                  bind:value={row.device}
                  onchange={(event) => Object.assign(picker, like(deviceAt(event.currentTarget.value)))}
                >
                  {#each shown as { path, label } (path)}<option value={path}>{label}</option>{/each}
                  <option value="">No device</option>
                </select>
              </label>
            {/if}
            <label class="field">
              <span>Path or label contains</span><input class="input" bind:value={picker.contains} />
            </label>
          </div>
          <label class="row">
            <input
              type="checkbox"
              disabled={rows.some((other) => other !== row && other.picker.repeat)}
              bind:checked={picker.repeat}
            />Repeat its widgets in a row for each device
          </label>
          <details>
            <summary>4 more settings</summary>
            <div class="columns">
              <label class="field">
                <span>Name</span><input class="input mono" required bind:value={picker.name} />
              </label>
              <label class="field">
                <span>Pattern</span><input class="input mono" required bind:value={picker.pattern} />
              </label>
              <label class="field">
                <span>Kind</span><input class="input mono" placeholder="Any" bind:value={picker.kind} />
              </label>
              <label class="field">
                <span>Tags</span><input class="input mono" placeholder="hall=2" bind:value={picker.tags} />
              </label>
            </div>
          </details>
          <div class="row">
            <p class="hint grow" role="status">
              <bdi>{preview(lists.value?.[i])}</bdi><br />
              {followers} of {plural(widgets.length, 'widget')} will follow it.
            </p>
            <button type="button" class="button quiet" onclick={() => rows.splice(i, 1)}>Remove</button>
          </div>
        </div>
      {/each}
      <div class="row">
        <button type="button" class="button" disabled={rows.length >= MAX_PICKERS} onclick={add}>
          <Icon name="add" />Add a picker
        </button>
      </div>
    {/snippet}
  </Loaded>
</Dialog>

<style>
  .picker {
    padding-top: 16px;
    border-top: 1px solid var(--line);
  }
  details .columns {
    padding-top: 8px;
  }
</style>
