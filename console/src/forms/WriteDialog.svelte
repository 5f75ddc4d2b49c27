<!-- Writes a variable, which is a command to its device. -->
<script lang="ts">
  import { write } from '../api/tree';
  import type { CommandReport, Context } from '../api/types';
  import { isUneventful } from '../format/commands';
  import { title } from '../format/paths';
  import { display } from '../format/values';
  import { caption } from '../format/words';
  import { toast } from '../state/overlays.svelte';
  import Dialog from '../ui/Dialog.svelte';
  import CommandOutcome from './CommandOutcome.svelte';
  import { toDraft } from './draft';
  import Field from './Field.svelte';
  import Owner from './Owner.svelte';

  let { context, variable, close }: { context: Context; variable: Context['variables'][number]; close: () => void } =
    $props();

  let draft = $derived(toDraft(variable, variable.value));
  let report = $state.raw<CommandReport>();

  async function send() {
    const body = typeof draft === 'string' && variable.type !== 'string' ? { text: draft } : { value: draft };
    const { request, command } = await write(
      `${context.path}:${variable.name}`,
      body,
      context.stale ? '10m' : undefined,
    );
    if (!isUneventful(command)) {
      report = command;
      return;
    }

    toast(
      request && request.fate !== 'done'
        ? 'Queued, not done yet. Settings › Queued requests shows the outcome.'
        : `${caption(variable.name)} of ${title(context)} is confirmed`,
    );
    close();
  }
</script>

<Dialog
  help="form/command"
  title="Write to {title(context)}"
  submit={context.stale ? 'Queue for 10 minutes' : 'Write'}
  onsubmit={report ? undefined : send}
  {close}
>
  {#if report}<CommandOutcome {report} />{:else}
    <Field
      spec={variable}
      value={draft}
      required
      remark="Was {display(variable.value, variable.type, variable.unit)}"
      onchange={(value) => (draft = value)}
    />
    <Owner {context} />
  {/if}
</Dialog>
