<!-- Fills a text field without typing: with contexts or variables of a node's tree. -->
<script lang="ts">
  import { join } from '../format/paths';
  import { splitAddress } from '../history/series';
  import VariablePicker from '../history/VariablePicker.svelte';
  import { openDialog } from '../state/overlays.svelte';
  import PathPicker from './PathPicker.svelte';
  import { items, relativeTo, type Naming } from './paths';

  interface Props {
    naming: Naming;
    value: string;
    root: string;
    /** The ID of the field's caption. */
    of: string;
    onchange: (value: string) => void;
  }
  let { naming, value, root, of, onchange }: Props = $props();

  function open({ noun, kind, single, variables, below }: Naming) {
    // A chosen place includes all below it, and replaces "everything". Other patterns stay as they were typed.
    const given = items(value);
    const places = below ? given.map((item) => item.replace(/^([^*]*)\/\*\*$/, '$1')).filter(Boolean) : given;
    const written = (path: string) => (below && !given.includes(path) ? join(path, '**') : path);
    const { typed = [], plain = [] } = Object.groupBy(places, (item) =>
      item.includes('*') || !item.startsWith('/') ? 'typed' : 'plain',
    );
    const chosen = plain.map(splitAddress).map(([path, name]) => join(root, path) + (name && `:${name}`));
    const onchoose = (all: string[]) => {
      if (all.length + chosen.length === 0) return;
      onchange([...(single ? [] : typed), ...all.map((one) => written(relativeTo(root, one)))].join(', '));
    };
    if (variables) openDialog(VariablePicker, { root, chosen, limit: single ? 1 : 100, offer: 'values', onchoose });
    else
      openDialog(PathPicker, {
        title: `Choose ${noun}`,
        root,
        kind,
        single,
        chosen,
        onchoose,
      });
  }
</script>

<button type="button" class="button" aria-haspopup="dialog" aria-describedby={of} onclick={() => open(naming)}>
  Choose…
</button>
