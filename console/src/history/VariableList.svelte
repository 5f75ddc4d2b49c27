<!-- The chosen variables as chips, with the button that changes them. -->
<script lang="ts">
  import { caption } from '../format/words';
  import { fullLabelOf } from '../state/labels.svelte';
  import { openDialog } from '../state/overlays.svelte';
  import Icon from '../ui/Icon.svelte';
  import { splitAddress } from './series';
  import VariablePicker from './VariablePicker.svelte';

  interface Props {
    chosen: string[];
    limit: number;
    offer?: 'numbers' | 'values' | 'commands';
    root?: string;
    onchoose: (addresses: string[]) => void;
  }
  let { chosen, limit, offer, root, onchoose }: Props = $props();
</script>

<div class="row wrapping grow">
  {#each chosen as address, i (i)}
    {const [path, name] = $derived(splitAddress(address))}
    <span class="chip row" title={address}>
      <span class="clip"><span class="soft">{fullLabelOf(path)}</span> {caption(name)}</span>
      <button
        type="button"
        class="button quiet compact"
        aria-label="Remove {caption(name)} of {fullLabelOf(path)}"
        onclick={() => onchoose(chosen.toSpliced(i, 1))}
      >
        <Icon name="close" size={12} />
      </button>
    </span>
  {/each}
  <button
    type="button"
    class="button"
    onclick={() => openDialog(VariablePicker, { chosen, limit, offer, root, onchoose })}
  >
    <Icon name="add" />{offer === 'commands' ? 'Choose a command' : limit > 1 ? 'Add variables' : 'Choose a variable'}
  </button>
</div>

<style>
  .chip {
    gap: 2px;
    min-height: 30px;
    padding: 0 2px 0 10px;
    border: 1px solid var(--line);
    border-radius: var(--radius);
    background: var(--sunken);
  }
  .chip .button {
    padding: 0 6px;
  }
</style>
