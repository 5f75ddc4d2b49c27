<!-- Confirms a command to an object. It stays open if the outcome is not simply what was asked for. -->
<script lang="ts">
  import type { Snippet } from 'svelte';
  import { Resource } from '../../api/resource.svelte';
  import { byName, type Answer } from '../../api/tree';
  import type { Context } from '../../api/types';
  import { isUneventful } from '../../format/commands';
  import { title } from '../../format/paths';
  import { withLocalTimes } from '../../format/time';
  import { capital } from '../../format/words';
  import CommandOutcome from '../../forms/CommandOutcome.svelte';
  import Owner from '../../forms/Owner.svelte';
  import { toast } from '../../state/overlays.svelte';
  import Dialog from '../../ui/Dialog.svelte';
  import Icon from '../../ui/Icon.svelte';
  import { withUnit } from './objects';
  import { canPreview, preview, previewSoon, type Preview } from './preview';
  import { levelText } from './priorities';

  interface Props {
    context: Context;
    verb: string;
    /** The arguments for the function `preview`, once the form is complete. */
    texts?: Record<string, string>;
    /** `queue` is how long the command may wait for a site that is unreachable. */
    send: (queue?: string) => Promise<Partial<Answer>>;
    close: () => void;
    children: Snippet;
  }
  let { context, verb, texts, send, close, children }: Props = $props();

  let answer = $state.raw<Partial<Answer>>();
  /** What the operator is asked to agree to, before anything is sent. */
  let question = $state.raw<Preview>();

  // As text, so that a refreshed context does not have the device read again.
  const request = $derived(texts && canPreview(context) && !answer ? JSON.stringify(texts) : '');
  const path = $derived(context.path);
  const expected = new Resource(async (signal) =>
    request ? previewSoon(path, JSON.parse(request), signal) : undefined,
  );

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

  /** An output that has switched holds its new value at priority 6 for its minimum time. */
  const justSwitched = $derived(answer?.command?.outcome === 'confirmed' && Number(priority) === 6);
  const submit = $derived(question ? `${verb} anyway` : verb);

  /** Reads the preview again, since another workstation may have written while the dialog was open. */
  async function mustAsk(): Promise<boolean> {
    if (!texts || !canPreview(context)) return false;
    const now = await preview(path, texts).catch((error) => {
      if (!texts.release) throw error; // a release is always tried
    });
    if (!now) return false;

    const seen = question ?? expected.value;
    const unasked = now.foreign && now.replaces !== question?.replaces;
    const unwarned = now.warnings.some((text) => !seen?.warnings.includes(text));
    if (unasked || unwarned) question = now;
    return unasked || unwarned;
  }

  async function run() {
    if (await mustAsk()) return;

    answer = await send(context.stale ? '10m' : undefined);
    const surprising = hidden || doubtful || unconfirmed;
    if (queued || !isUneventful(answer.command)) return;
    if (surprising && !justSwitched) return;

    toast(answer.command ? `Confirmed. ${outcome}` : outcome);
    close();
  }
</script>

<Dialog
  help="form/bacnet-command"
  title="{verb} {title(context)}"
  submit={context.stale ? 'Queue for 10 minutes' : submit}
  danger={Boolean(question)}
  onsubmit={answer ? undefined : run}
  {close}
>
  {#if !answer && question}
    <div class="notice" data-tone="warning" role="alert">
      <Icon name="warning" />
      <div>
        <strong>{question.foreign ? 'Somebody else may rely on this value' : 'Check this command'}</strong>
        {@render forecast(question)}
        <p>Nothing has been sent yet.</p>
      </div>
    </div>
  {:else if !answer}
    {@render children()}
    {#if expected.problem}
      <p class="notice" data-tone="warning" role="status">
        <Icon name="warning" />{capital(expected.problem.message)}
      </p>
    {:else if expected.value?.foreign || expected.value?.warnings.length}
      <div class="notice" data-tone="warning" role="status">
        <Icon name="warning" />
        <div>{@render forecast(expected.value)}</div>
      </div>
    {:else if expected.value}
      <div role="status">{@render forecast(expected.value)}</div>
    {/if}
    <Owner {context} />
  {:else if queued}
    <p class="notice" data-tone="unknown" role="status">
      <Icon name="shelve" />Queued, not done yet. Settings › Queued requests shows the outcome.
    </p>
  {:else if answer.command}
    <CommandOutcome report={answer.command} />
    {#if hidden && !justSwitched}{@render staysHidden()}{/if}
  {:else if hidden}
    <div class="notice" data-tone="warning" role="alert">
      <Icon name="warning" />
      <div>
        <strong>Written, but hidden by a higher priority</strong>
        <p>{outcome}</p>
        {@render staysHidden()}
      </div>
    </div>
  {:else}
    <p class="notice" data-tone="warning" role="alert"><Icon name="warning" />{remark}</p>
  {/if}
</Dialog>

{#snippet forecast({ replaces, restores, warnings }: Preview)}
  {#if replaces}<p>This {texts?.release ? 'removes' : 'replaces'} {replaces}.</p>{/if}
  {#if restores}<p>At its end, {restores}.</p>{/if}
  {#each warnings as text, i (i)}<p>{capital(text)}.</p>{/each}
{/snippet}

{#snippet staysHidden()}
  <p>Your value stays in the priority array. It takes effect when all higher priorities are released.</p>
{/snippet}
