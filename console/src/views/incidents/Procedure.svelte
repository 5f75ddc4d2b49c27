<script lang="ts">
  import type { Incident, IncidentStep } from '../../api/types';
  import { caption } from '../../format/words';
  import { openDialog, toastFailure } from '../../state/overlays.svelte';
  import Icon from '../../ui/Icon.svelte';
  import Time from '../../ui/Time.svelte';
  import { person } from '../alerts/actions';
  import { perform } from './actions';
  import Breakable from './Breakable.svelte';
  import RunDialog from './RunDialog.svelte';

  let { incident, steps }: { incident: Incident; steps: IncidentStep[] } = $props();

  /** The box shows only what the node has confirmed. */
  function toggle(event: Event, step: IncidentStep) {
    event.preventDefault();
    const action = step.done_at ? 'undo' : 'done';
    perform(incident.id, { action, value: String(step.number) }).catch(toastFailure);
  }
</script>

<section class="card" aria-labelledby="procedure">
  <header>
    <h2 id="procedure" class="grow">Procedure</h2>
    <span class="muted number">{steps.filter((step) => step.done_at).length} of {steps.length} done</span>
  </header>
  <ol>
    {#each steps as step, i (step.number)}
      <li>
        {#if step.procedure !== steps[i - 1]?.procedure}<h3 class="wrap">{caption(step.procedure)}</h3>{/if}
        <label class={{ muted: step.done_at }}>
          <input
            type="checkbox"
            checked={Boolean(step.done_at)}
            disabled={!incident.may_act}
            onclick={(event) => toggle(event, step)}
          />
          <span class="grow wrap">{step.number}. {step.text}</span>
        </label>
        {#if step.command}
          <div class="row below command">
            <code class="grow wrap soft"><Breakable text={step.command} /></code>
            {#if incident.may_act}
              <button
                class="button"
                aria-label="Run step {step.number}"
                disabled={incident.unknown}
                onclick={() => openDialog(RunDialog, { incident, step })}
              >
                <Icon name="play" size={13} />Run…
              </button>
            {/if}
          </div>
        {/if}
        {#if step.done_at}<p class="hint below">Done by {person(step.done_by)}, <Time at={step.done_at} /></p>{/if}
        {#if step.pending}<p class="small toned below" data-tone="unknown">Pending</p>{/if}
      </li>
    {/each}
  </ol>
</section>

<style>
  li {
    padding: 6px 16px 8px;
  }
  li + li {
    border-top: 1px solid var(--line);
  }
  h3 {
    padding-top: 4px;
  }
  label {
    display: flex;
    gap: 12px;
    padding-block: 5px;
  }
  label input {
    width: 20px;
    height: 20px;
  }
  .below {
    margin-left: 32px;
  }
  .command {
    margin-block: 2px 6px;
    padding: 6px 6px 6px 10px;
    border-radius: var(--radius);
    background: var(--sunken);
  }
</style>
