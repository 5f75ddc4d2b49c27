<!-- Chooses addresses in the form that a dashboard stores: from its node, and following its pickers. -->
<script lang="ts">
  import VariableList from '../../history/VariableList.svelte';
  import { resolve, stored } from './model';
  import { fillPath, following, type Scope } from './pickers';

  interface Props {
    root: string;
    scope: Scope;
    chosen: string[];
    limit: number;
    offer: 'numbers' | 'values' | 'commands';
    onchoose: (addresses: string[]) => void;
  }
  let { root, scope, chosen, limit, offer, onchoose }: Props = $props();

  const shown = (address: string) => resolve(root, fillPath(address, scope));

  /** An address that was already chosen keeps its stored form, including its placeholders. */
  function choose(addresses: string[]) {
    const before = [...chosen];
    onchoose(
      addresses.map((address) => {
        const at = before.findIndex((one) => shown(one) === address);
        return (at >= 0 && before.splice(at, 1)[0]) || following(stored(root, address), scope);
      }),
    );
  }
</script>

<VariableList chosen={chosen.map(shown)} {limit} {offer} {root} onchoose={choose} />
