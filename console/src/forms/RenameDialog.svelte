<!-- Changes what a context is called and where it is, in the tree and on the map. -->
<script lang="ts">
  import { change } from '../api/tree';
  import type { Context } from '../api/types';
  import { title } from '../format/paths';
  import { parseTags, tagText } from '../format/tags';
  import { toast } from '../state/overlays.svelte';
  import { session } from '../state/session.svelte';
  import Dialog from '../ui/Dialog.svelte';
  import MoveField, { moveTo } from './MoveField.svelte';

  let { context, tagsOnly = false, close }: { context: Context; tagsOnly?: boolean; close: () => void } = $props();

  /** A node's own context stays where it is, and only the node itself changes its tags. */
  const isNode = $derived(context.kind === 'node');
  const hasTags = $derived(!isNode || !context.via?.length);
  const own = $derived(context.position?.from === context.path ? context.position : undefined);
  const ownTags = $derived(
    Object.entries(context.tags ?? {}).filter(([key]) => context.tag_sources?.[key] === context.path),
  );
  const ownTagsText = $derived(ownTags.map(([key, value]) => tagText(`${key}=${value}`)).join('\n'));
  const ownLabel = $derived(isNode && context.label === 'This node' ? '' : (context.label ?? ''));
  let saved = $derived({
    label: ownLabel,
    position: own ? `${own.latitude}, ${own.longitude}` : '',
    tags: ownTagsText,
    revision: context.revision,
  });
  let label = $derived(ownLabel);
  let position = $derived(own ? `${own.latitude}, ${own.longitude}` : '');
  let tags = $derived(ownTagsText);
  let path = $derived(context.path);
  let rights = $state(true);

  const heading = $derived.by(() => {
    if (tagsOnly) return `Tags of ${title(context)}`;
    return isNode ? `Rename ${context.via?.at(-1) ?? session.nodeName}` : `Rename or move ${title(context)}`;
  });

  function parsed() {
    if (!position.trim()) return {};
    const match = /^\s*(-?\d+(?:\.\d+)?)\s*[,; ]\s*(-?\d+(?:\.\d+)?)\s*$/.exec(position);
    if (!match) throw new Error('Write the position as latitude and longitude, such as 52.52, 13.40');
    return { latitude: Number(match[1]), longitude: Number(match[2]) };
  }

  /** The change to the context's own tags, in which an empty value removes one. */
  function changedTags() {
    const changed = new Map(ownTags.map(([key]) => [key, '']));
    for (const [key, value] of tags.split('\n').flatMap(parseTags)) changed.set(key, value);
    return Object.fromEntries(changed);
  }

  async function save() {
    if (label !== saved.label || position !== saved.position || tags !== saved.tags) {
      const done = await change(context.path, saved.revision, {
        label,
        position: position === saved.position ? undefined : parsed(),
        tags: tags === saved.tags ? undefined : changedTags(),
      });
      saved = { label, position, tags, revision: done.revision ?? '' };
    }
    if (path !== context.path) await moveTo(context.path, path, rights);
    toast('Saved');
    close();
  }
</script>

<Dialog help="form/rename" title={heading} onsubmit={save} {close}>
  {#if !tagsOnly}
    <label class="field"><span>Label</span><input class="input" bind:value={label} /></label>
    {#if !isNode}<MoveField from={context.path} bind:to={path} bind:rights />{/if}
    <label class="field">
      <span>Position</span><input class="input" placeholder="e.g. 52.52, 13.40" bind:value={position} /><span
        class="hint"
      >
        Latitude and longitude for the map. Everything below inherits them.
      </span>
    </label>
  {/if}
  {#if hasTags}<label class="field">
      <span>Tags</span>
      <textarea class="input mono" rows="3" placeholder="e.g. env=prod" bind:value={tags}></textarea>
      <span class="hint"> A word or KEY=VALUE a line, for queries and routes. Everything below inherits them. </span>
    </label>{/if}
</Dialog>
