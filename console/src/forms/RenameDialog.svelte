<!-- Changes what a context is called and where it is, in the tree and on the map. -->
<script lang="ts">
  import { change, move } from '../api/tree';
  import type { Context } from '../api/types';
  import { title } from '../format/paths';
  import { toast } from '../state/overlays.svelte';
  import { route } from '../state/route.svelte';
  import Dialog from '../ui/Dialog.svelte';

  let { context, close }: { context: Context; close: () => void } = $props();

  const own = $derived(context.position?.from === context.path ? context.position : undefined);
  let saved = $derived({
    label: context.label ?? '',
    position: own ? `${own.latitude}, ${own.longitude}` : '',
    revision: context.revision,
  });
  let label = $derived(context.label ?? '');
  let position = $derived(own ? `${own.latitude}, ${own.longitude}` : '');
  let path = $derived(context.path);

  function parsed() {
    if (!position.trim()) return {};
    const match = /^\s*(-?\d+(?:\.\d+)?)\s*[,; ]\s*(-?\d+(?:\.\d+)?)\s*$/.exec(position);
    if (!match) throw new Error('Write the position as latitude and longitude, such as 52.52, 13.40');
    return { latitude: Number(match[1]), longitude: Number(match[2]) };
  }

  async function save() {
    if (label !== saved.label || position !== saved.position) {
      const done = await change(context.path, saved.revision, {
        label,
        position: position === saved.position ? undefined : parsed(),
      });
      saved = { label, position, revision: done.revision ?? '' };
    }
    if (path !== context.path) {
      await move(context.path, path);
      route.replace(route.params.context ? route.with({ context: path }) : route.with({ path }));
    }
    toast('Saved');
    close();
  }
</script>

<Dialog title="Rename or move {title(context)}" onsubmit={save} {close}>
  <label class="field"><span>Label</span><input class="input" bind:value={label} /></label>
  <label class="field">
    <span>Path</span><input class="input mono" required bind:value={path} /><span class="hint">
      It keeps its ID, its secrets and its events. It stays at the same node.
    </span>
  </label>
  <label class="field">
    <span>Position</span><input class="input" placeholder="e.g. 52.52, 13.40" bind:value={position} /><span
      class="hint"
    >
      Latitude and longitude for the map. Everything below inherits them.
    </span>
  </label>
</Dialog>
