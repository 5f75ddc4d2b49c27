<!-- Chooses one of the unresolved incidents. -->
<script lang="ts">
  import type { Incident } from '../../api/types';
  import { useIncidents } from '../../state/incidents.svelte';
  import { useSites } from '../../state/overview.svelte';
  import Dialog from '../../ui/Dialog.svelte';
  import Loaded from '../../ui/Loaded.svelte';
  import Status from '../../ui/Status.svelte';
  import Time from '../../ui/Time.svelte';

  interface Props {
    title: string;
    text?: string;
    submit: string;
    offers?: (incident: Incident) => boolean | undefined;
    run: (incident: Incident) => Promise<unknown>;
    close: () => void;
  }
  let { title, text, submit, offers = (incident) => incident.may_act, run, close }: Props = $props();

  const sites = useSites();
  const incidents = useIncidents();
  let id = $state('');
  const offered = $derived(incidents.all.filter(offers));
  const chosen = $derived(offered.find((incident) => incident.id === id));
</script>

<Dialog
  help="kind/incident"
  {title}
  {submit}
  {close}
  disabled={!chosen}
  onsubmit={async () => chosen && run(chosen).then(close)}
>
  {#if text}<p class="soft">{text}</p>{/if}
  <Loaded from={incidents}>
    <div class="stack tight">
      {#each offered as incident (incident.id)}
        <label class="choice">
          <input type="radio" name="incident" value={incident.id} bind:group={id} />
          <span class="grow">
            <span class="wrap">{incident.title}</span>
            <span class="hint">{sites.titleOf(incident.node)}, opened <Time at={incident.opened_at} /></span>
          </span>
          <Status word={incident.severity} />
        </label>
      {:else}<p class="muted">There is no unresolved incident to choose.</p>{/each}
    </div>
  </Loaded>
</Dialog>
