<script lang="ts">
  import { Resource } from '../../api/resource.svelte';
  import { describe } from '../../api/tree';
  import type { Context } from '../../api/types';
  import CallDialog from '../../forms/CallDialog.svelte';
  import SettingsForm from '../../forms/SettingsForm.svelte';
  import { openDialog } from '../../state/overlays.svelte';
  import { session } from '../../state/session.svelte';
  import Icon from '../../ui/Icon.svelte';
  import Loaded from '../../ui/Loaded.svelte';
  import Value from '../../ui/Value.svelte';

  const FACTS = {
    backup_state: 'Last attempt',
    backup_time: 'Newest backup',
    backup_size: 'Size',
    backup_detail: 'Details',
  };
  const system = new Resource((signal) => describe('/system', signal), 3000);

  function backUp(context: Context) {
    const fn = context.functions.find((f) => f.name === 'backup');
    if (fn) openDialog(CallDialog, { context, fn });
  }
</script>

<Loaded from={system}>
  {#snippet children(context)}
    <div class="scroll">
      <div class="stack pad state">
        <dl class="facts">
          {#each Object.entries(FACTS) as [name, label] (name)}
            {const reading = $derived(context.variables.find((v) => v.name === name))}
            {#if reading}<dt>{label}</dt>
              <dd><Value {...reading} /></dd>{/if}
          {/each}
        </dl>
        <div class="row">
          <button class="button" onclick={() => backUp(context)}><Icon name="backup" />Back up now</button>
          <a class="button" href="backup" download="{session.nodeName}.backup">
            <Icon name="download" />Download a backup
          </a>
        </div>
      </div>
      <SettingsForm {context} help="admin/backup" only={(name) => name.startsWith('backup_')} />
    </div>
  {/snippet}
</Loaded>

<style>
  .state {
    border-bottom: 1px solid var(--line);
  }
</style>
