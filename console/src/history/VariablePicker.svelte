<!-- A dialog for choosing variables or a command. -->
<script lang="ts">
  import { untrack } from 'svelte';
  import Dialog from '../ui/Dialog.svelte';
  import VariableBrowser from './VariableBrowser.svelte';

  interface Props {
    chosen: string[];
    /** How many may be chosen. */
    limit: number;
    offer?: 'numbers' | 'values' | 'commands';
    /** Only contexts at and below it are offered. */
    root?: string;
    onchoose: (addresses: string[]) => void;
    close: () => void;
  }
  let { chosen, limit, offer = 'numbers', root = '/', onchoose, close }: Props = $props();

  let picked = $state(untrack(() => [...chosen]));

  async function choose() {
    onchoose([...picked]);
    close();
  }
</script>

<Dialog
  title={offer === 'commands' ? 'Choose a command' : limit === 1 ? 'Choose a variable' : 'Choose variables'}
  submit="Choose"
  onsubmit={choose}
  wide
  {close}
>
  <VariableBrowser bind:picked {limit} {offer} {root} />
  {#snippet footer()}{#if limit > 1}<span class="muted">{picked.length} of at most {limit}</span>{/if}{/snippet}
</Dialog>
