<script lang="ts">
  import { withQuery } from '../../api/http';
  import { Resource } from '../../api/resource.svelte';
  import type { Context } from '../../api/types';
  import CallDialog from '../../forms/CallDialog.svelte';
  import SettingsForm from '../../forms/SettingsForm.svelte';
  import { openDialog } from '../../state/overlays.svelte';
  import { session } from '../../state/session.svelte';
  import Icon from '../../ui/Icon.svelte';
  import Loaded from '../../ui/Loaded.svelte';
  import Value from '../../ui/Value.svelte';
  import BackupDialog from './BackupDialog.svelte';
  import { loadPlan, SAME_DISK } from './backups';

  const FACTS = {
    backup_state: 'Last attempt',
    backup_time: 'Newest backup',
    backup_size: 'Size',
    backup_detail: 'Details',
    backup_omitted: 'Left out',
  };
  const loaded = new Resource(loadPlan, 3000);
  const included = (is: boolean) => (is ? 'Included' : 'Not included');

  function backUp(context: Context) {
    const fn = context.functions.find((f) => f.name === 'backup');
    if (fn) openDialog(CallDialog, { context, fn });
  }
</script>

<Loaded from={loaded}>
  {#snippet children(plan)}
    {const context = $derived(plan.system)}
    {const ready = $derived(plan.hasKey && Boolean(plan.folder))}
    <div class="scroll">
      <div class="stack pad state">
        {#if plan.automatic && plan.hasKey}
          <p>{plan.schedule}</p>
          <p class="notice" data-tone="warning">
            <Icon name="warning" />These backups have only the settings, and are on the node's disk. {SAME_DISK}
          </p>
        {:else if !ready}
          <p class="notice" data-tone="warning"><Icon name="warning" />This node keeps no backups of itself yet.</p>
        {:else}
          <p>{plan.schedule}</p>
          {#if plan.sameDisk}<p class="notice" data-tone="warning">
              <Icon name="warning" />The backups are on the node's disk. {SAME_DISK}
            </p>
          {:else}<p class="hint">{SAME_DISK}</p>{/if}
        {/if}
        <dl class="facts">
          {#each Object.entries(FACTS) as [name, label] (name)}
            {const reading = $derived(context.variables.find((v) => v.name === name))}
            {#if reading}<dt>{label}</dt>
              <dd><Value {...reading} /></dd>{/if}
          {/each}
          <dt>History of values</dt>
          <dd>{included(ready && plan.history)}</dd>
          <dt>Events and past alerts</dt>
          <dd>{included(ready && plan.events)}</dd>
        </dl>
        <div class="row wrapping">
          <button class={['button', { primary: !ready }]} onclick={() => openDialog(BackupDialog, { plan })}>
            {ready ? 'Change backups' : 'Set up backups'}
          </button>
          {#if ready}
            <button class="button" onclick={() => backUp(context)}><Icon name="backup" />Back up now</button>{/if}
          {#if plan.hasKey}
            {const parts = $derived({ events: String(plan.events), history: String(plan.history) })}
            <a class="button" href={withQuery('backup', parts)} download="{session.nodeName}.backup">
              <Icon name="download" />Download a backup
            </a>{/if}
        </div>
      </div>
      <SettingsForm {context} help="view/backup" only={(name) => name.startsWith('backup_')} />
    </div>
  {/snippet}
</Loaded>

<style>
  .state {
    border-bottom: 1px solid var(--line);
  }
</style>
