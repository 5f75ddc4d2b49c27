<!-- Hands an incident over to a service desk of its own node or tenant, or of a tier above that. -->
<script lang="ts">
  import { Resource } from '../../api/resource.svelte';
  import { call, find } from '../../api/tree';
  import type { Incident } from '../../api/types';
  import { base, parent, within } from '../../format/paths';
  import { toast } from '../../state/overlays.svelte';
  import { useSites } from '../../state/overview.svelte';
  import Dialog from '../../ui/Dialog.svelte';
  import Loaded from '../../ui/Loaded.svelte';

  let { incident, close }: { incident: Incident; close: () => void } = $props();

  const sites = useSites();
  const found = new Resource((signal) => find({ kind: 'desk', limit: 1000 }, signal));
  const desks = $derived(found.value?.children.filter(({ path }) => within(incident.path, parent(parent(path)))) ?? []);
  let desk = $state('');

  async function submit() {
    await call(`${desk}:take`, { values: { incident: incident.id } });
    toast('Handed over');
    close();
  }
</script>

<Dialog
  help="view/desks"
  title="Hand over to a service desk"
  submit="Hand over"
  disabled={!desk}
  onsubmit={submit}
  {close}
>
  <p class="soft">The desk gets one ticket with the notes and the state. Its comments come back into the timeline.</p>
  <Loaded from={found}>
    <div class="stack tight">
      {#each desks as { path, label } (path)}
        <label class="choice">
          <input type="radio" name="desk" value={path} bind:group={desk} />
          <span class="grow">{label || base(path)}<span class="hint">{sites.title(sites.of(path))}</span></span>
        </label>
      {:else}<p class="muted">No desk is available to you. Add one under Notifications › Service desks.</p>{/each}
    </div>
  </Loaded>
</Dialog>
