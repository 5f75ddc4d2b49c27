<!-- Undoes a change or its batch, after a dry run has shown what that would do. -->
<script lang="ts">
  import { listChanges, previewUndo, undo } from '../api/changes';
  import { Resource } from '../api/resource.svelte';
  import type { UndoStep } from '../api/types';
  import { fromHome } from '../format/home';
  import { exact } from '../format/time';
  import { capital, plural } from '../format/words';
  import { toast, toastFailure } from '../state/overlays.svelte';
  import Dialog from '../ui/Dialog.svelte';
  import Failure from '../ui/Failure.svelte';
  import Icon from '../ui/Icon.svelte';
  import Loaded from '../ui/Loaded.svelte';
  import ChangedValues from './ChangedValues.svelte';
  import Gaps from './Gaps.svelte';

  interface Props {
    id: string;
    /** Limits the undo to this part of the tree, so that no other node is asked. */
    path?: string;
    /** Offered instead of `id`. */
    batch?: string;
    verb: 'Undo' | 'Restore';
    close: () => void;
  }
  let { id, path, batch, verb, close }: Props = $props();

  const FIRST = 20;
  const VERBS = new Map([
    ['create', 'Restore'],
    ['set', 'Change'],
    ['remove', 'Remove'],
  ]);

  let whole = $state(false);
  let ticked = $state(false);
  let all = $state(false);

  const scope = $derived(whole && batch ? { id: batch } : { id, path });
  const request = $derived({ ...scope, with_secrets: ticked });
  const plan = new Resource((signal) => previewUndo(request, signal));
  const listed = new Resource((signal) => listChanges({ ...scope, limit: 1000 }, signal));

  const secretsUntil = $derived(listed.value?.changes.flatMap((change) => change.secrets_until ?? []).sort()[0]);
  /** If a change replaced only a secret, the node refuses a plain undo with an error that names this flag. */
  const needsSecrets = $derived(Boolean(plan.problem?.message.includes('--with-secrets')));
  const steps = $derived(plan.problem ? [] : (plan.value?.steps ?? []));
  const ready = $derived(steps.filter((step) => step.outcome === 'ready'));
  const lifts = $derived(ready.flatMap((step) => step.lifts?.map((text) => ({ path: step.path, text })) ?? []));
  /** Steps with a remark come first, so that the end of a long list hides none. */
  const hasRemark = (step: UndoStep) => Number(Boolean(step.detail || step.notes?.length));
  const ordered = $derived(steps.toSorted((a, b) => hasRemark(b) - hasRemark(a)));

  async function submit() {
    const { steps, gaps = [] } = await undo(request);
    const undone = steps.filter((step) => step.outcome === 'undone').length;
    const rest = steps.length > undone ? `, and left ${steps.length - undone} as before` : '';
    toast(
      verb === 'Undo' ? `Undid ${plural(undone, 'change')}${rest}` : `Restored ${plural(undone, 'context')}${rest}`,
    );
    if (gaps.length) toastFailure(`The undo may be incomplete: ${gaps.map((gap) => gap.detail).join('; ')}`);
    close();
  }
</script>

<Dialog
  title={verb === 'Undo' ? 'Undo a change' : 'Restore what was removed'}
  submit={ready.length > 1 ? `${verb} ${ready.length}` : verb}
  help="form/undo"
  onsubmit={submit}
  disabled={!ready.length}
  danger={lifts.length > 0}
  wide
  {close}
>
  {#if batch}
    <div class="segments" role="group" aria-label="What to undo">
      <button type="button" aria-pressed={!whole} onclick={() => (whole = false)}>This change</button>
      <button type="button" aria-pressed={whole} onclick={() => (whole = true)}>The whole batch</button>
    </div>
  {/if}
  {#if secretsUntil || needsSecrets || ticked}
    <label class="choice">
      <input type="checkbox" bind:checked={ticked} />
      <span>
        <strong>Put the replaced secrets back</strong>
        {#if secretsUntil}<span class="hint">They are stored until {exact(Date.parse(secretsUntil))}.</span>{/if}
      </span>
    </label>
  {/if}
  {#if needsSecrets}
    <p class="soft" role="status">A change replaced only a secret. Tick the box to undo it.</p>
  {:else if plan.problem}
    {#if plan.problem.path}<p class="wrap"><strong>Cannot undo</strong> {fromHome(plan.problem.path)}</p>{/if}
    <Failure problem={plan.problem} />
  {:else}
    <Loaded from={plan}>
      {#snippet children({ gaps })}
        {#if lifts.length}
          <div class="notice" data-tone="warning" role="alert">
            <Icon name="warning" />
            <div>
              <strong>This lifts {plural(lifts.length, 'protection')}.</strong>
              {#each Map.groupBy(lifts, (lift) => lift.text) as [text, same] (text)}
                <p>{capital(text)}:</p>
                {#each all ? same : same.slice(0, FIRST) as lift, i (i)}<p class="soft small">
                    {fromHome(lift.path)}
                  </p>{/each}
                {#if !all && same.length > FIRST}<p class="soft small">and {same.length - FIRST} more</p>{/if}
              {/each}
            </div>
          </div>
        {/if}
        <Gaps {gaps} title="These nodes may have a part of it, which would stay as it is." />
        <ol class="stack" aria-label="Steps">
          {#each all ? ordered : ordered.slice(0, FIRST) as step, i (i)}
            <li class="stack tight">
              <p>
                <strong>{step.outcome === 'ready' ? VERBS.get(step.operation) : capital(step.outcome)}</strong>
                {fromHome(step.path)} <span class="muted">at {step.node}</span>
              </p>
              {#if step.detail}<p class="soft">{capital(step.detail)}.</p>
              {:else}<ChangedValues operation={step.operation} values={step.values} />{/if}
              {#each step.notes ?? [] as note, at (at)}
                <p class="notice" data-tone="normal"><Icon name="info" />{capital(note)}.</p>
              {/each}
            </li>
          {/each}
        </ol>
        {#if !all && steps.length > FIRST}
          <button type="button" class="button" onclick={() => (all = true)}>Show all {steps.length}</button>
        {/if}
        <p class="hint">
          {ready.length ? 'Nothing has changed yet. An undo is a new change of yours.' : 'There is nothing to undo.'}
        </p>
      {/snippet}
    </Loaded>
  {/if}
</Dialog>

<style>
  .segments {
    align-self: flex-start;
  }
  li {
    padding-top: 12px;
    border-top: 1px solid var(--line);
    overflow-wrap: anywhere;
  }
</style>
