<!-- Lists the nodes whose checks notify nobody, and switches their notifications on. -->
<script lang="ts">
  import { isQuiet } from '../../api/alerts';
  import { Action } from '../../api/resource.svelte';
  import { write } from '../../api/tree';
  import { join } from '../../format/paths';
  import { plural } from '../../format/words';
  import { alerts } from '../../state/alerts.svelte';
  import { titleOf, useCheckNodes, type CheckNode } from '../../state/checks.svelte';
  import { toast } from '../../state/overlays.svelte';
  import { useSites } from '../../state/overview.svelte';
  import { route } from '../../state/route.svelte';
  import { session } from '../../state/session.svelte';
  import Dialog from '../../ui/Dialog.svelte';
  import Status from '../../ui/Status.svelte';

  let { close }: { close: () => void } = $props();

  const [sites, nodes] = [useSites(), useCheckNodes()];
  const action = new Action();
  const waiting = (node: CheckNode) => alerts.active.filter((a) => isQuiet(a) && a.cause === node.path).length;

  async function switchOn(node: CheckNode, name: string) {
    await write(`${node.path}:notify`, { value: true });
    toast(`Checks at ${name} now notify`);
    if (nodes.quiet.every((other) => other.path === node.path)) close();
  }
</script>

<Dialog help="form/quiet-checks" title="Checks that notify nobody" {action} {close}>
  <p class="soft">
    These checks show their state but notify nobody. Review them, accept or override what is normal, and switch
    notifications on. Alerts that are active then are sent.
  </p>
  {#each nodes.quiet as node (node.path)}
    {const site = $derived(sites.of(node.root))}
    {const name = $derived(titleOf(node, sites.title(site)))}
    <div class="row wrapping">
      <div class="grow">
        <strong>{name}</strong>
        {#if !site?.stale}<p class="hint">
            {plural(waiting(node), 'active alert')}
          </p>{/if}
      </div>
      {#if site?.stale}
        <Status word="unreachable" badge />
      {:else}
        <a class="button" href={route.to('tree', { path: join(node.root, 'devices'), tab: 'checks' })} onclick={close}>
          Show checks
        </a>
        {#if session.can(node.path, 'configure')}
          <button
            type="button"
            class="button"
            aria-label="Switch on at {name}"
            disabled={action.busy}
            onclick={() => action.run(() => switchOn(node, name))}
          >
            Switch on
          </button>
        {:else}<span class="badge">Needs configure</span>{/if}
      {/if}
    </div>
  {/each}
</Dialog>
