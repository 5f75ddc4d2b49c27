<!-- Says, above every view, that the checks of some nodes notify nobody. -->
<script lang="ts">
  import { plural } from '../../format/words';
  import { titleOf, useCheckNodes } from '../../state/checks.svelte';
  import { openDialog } from '../../state/overlays.svelte';
  import { useSites } from '../../state/overview.svelte';
  import Icon from '../../ui/Icon.svelte';
  import QuietDialog from './QuietDialog.svelte';

  const [sites, nodes] = [useSites(), useCheckNodes()];
  const names = $derived(nodes.quiet.map((node) => titleOf(node, sites.title(sites.of(node.root)))));
</script>

{#if names.length}
  <section class="row" data-tone="warning" aria-label="Notifications of checks">
    <span class="toned row"><Icon name="silent" /></span>
    <p class="grow">
      <strong>Checks at {names.length > 2 ? plural(names.length, 'node') : names.join(' and ')} notify nobody.</strong>
      <span class="wide-only">Their alerts are shown here, but are not sent to any channel.</span>
    </p>
    <button class="button compact" onclick={() => openDialog(QuietDialog, {})}>Review…</button>
  </section>
{/if}

<style>
  section {
    flex: none;
    padding: 6px 16px;
    border-bottom: 1px solid var(--line);
    background: var(--tone-soft);
  }
</style>
