<!-- Copies a dashboard into its folder, with the pictures below it: the original may lose them. -->
<script lang="ts">
  import { untrack } from 'svelte';
  import { apply, describe } from '../../api/tree';
  import { base, join, parent, slug, title } from '../../format/paths';
  import { route } from '../../state/route.svelte';
  import Dialog from '../../ui/Dialog.svelte';
  import { resolve, stored, widgetText, type Dashboard } from './model';
  import { picturesBelow } from './plans';

  let { dashboard, close }: { dashboard: Dashboard; close: () => void } = $props();

  let label = $state(untrack(() => `Copy of ${title(dashboard.context)}`));

  async function save() {
    const { context, root } = dashboard;
    const path = join(parent(context.path), slug(label) || `dashboard-${crypto.randomUUID().slice(0, 8)}`);
    const moved = (picture: string) => join(path, base(picture));
    const widgets = dashboard.widgets.map((widget) => {
      const isOwn = widget.type === 'plan' && parent(resolve(root, widget.path ?? '/')) === context.path;
      return isOwn ? { ...widget, path: stored(root, moved(widget.path ?? '')) } : widget;
    });
    const valuesOf = ({ settings }: typeof context) =>
      Object.fromEntries(settings.flatMap(({ name, value }) => (value === null ? [] : [[name, value]])));
    const pictures = await Promise.all((await picturesBelow(context.path)).map((one) => describe(one.path)));
    await apply([
      { path, create: { kind: 'dashboard', label, settings: { ...valuesOf(context), widgets: widgetText(widgets) } } },
      ...pictures.map((one) => ({ path: moved(one.path), create: { kind: 'site-plan', settings: valuesOf(one) } })),
    ]);
    close();
    route.go(route.to('dashboards', { ...route.params, path }));
  }
</script>

<Dialog help="kind/dashboard" title="Duplicate the dashboard" submit="Duplicate" onsubmit={save} {close}>
  <label class="field"><span>Name</span><input class="input" required bind:value={label} /></label>
</Dialog>
