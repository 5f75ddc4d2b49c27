<!-- Confirms a command to an object. It stays open if the outcome is not simply what was asked for. -->
<script lang="ts">
  import type { Snippet } from 'svelte';
  import { byName, type Answer } from '../../api/tree';
  import type { Context } from '../../api/types';
  import { title } from '../../format/paths';
  import { withLocalTimes } from '../../format/time';
  import { capital } from '../../format/words';
  import Owner from '../../forms/Owner.svelte';
  import { toast } from '../../state/overlays.svelte';
  import Dialog from '../../ui/Dialog.svelte';
  import Icon from '../../ui/Icon.svelte';
  import { withUnit } from './objects';
  import { levelText } from './priorities';

  interface Props {
    context: Context;
    verb: string;
    /** `queue` is how long the command may wait for a site that is unreachable. */
    send: (queue?: string) => Promise<Partial<Answer>>;
    close: () => void;
    children: Snippet;
  }
  let { context, verb, send, close, children }: Props = $props();

  let answer = $state.raw<Partial<Answer>>();

  const queued = $derived(answer?.request && answer.request.fate !== 'done');
  const { hidden, doubtful, value, priority, note } = $derived(byName(answer?.results ?? []));
  const remark = $derived(capital(withLocalTimes(String(note))));
  /** Whether the node could not read the priority array back. */
  const unconfirmed = $derived(Number(priority) < 0);
  const outcome = $derived.by(() => {
    if (!note) return `Written to ${title(context)}.`;
    if (!value || unconfirmed) return remark;

    const unit = context.variables.find((v) => v.name === 'value')?.unit;
    return `${title(context)} is ${withUnit(String(value), unit)}, and ${levelText(Number(priority))} is in control.`;
  });

  async function run() {
    answer = await send(context.stale ? '10m' : undefined);
    const surprising = hidden || doubtful || unconfirmed;
    if (queued || surprising) return;

    toast(outcome);
    close();
  }
</script>

<Dialog
  help="form/bacnet-command"
  title="{verb} {title(context)}"
  submit={context.stale ? 'Queue for 10 minutes' : verb}
  onsubmit={answer ? undefined : run}
  {close}
>
  {#if !answer}
    {@render children()}
    <Owner {context} />
  {:else if queued}
    <p class="notice" data-tone="unknown" role="status">
      <Icon name="shelve" />Queued, not done yet. Admin › Queued requests shows the outcome.
    </p>
  {:else if hidden}
    <div class="notice" data-tone="warning" role="alert">
      <Icon name="warning" />
      <div>
        <strong>Written, but hidden by a higher priority</strong>
        <p>{outcome}</p>
        <p>Your value stays in the priority array. It takes effect when all higher priorities are released.</p>
      </div>
    </div>
  {:else}
    <p class="notice" data-tone="warning" role="alert"><Icon name="warning" />{remark}</p>
  {/if}
</Dialog>
