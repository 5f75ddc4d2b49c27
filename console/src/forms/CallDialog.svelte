<!-- Confirms a command, names the node that will run it, and shows its outcome. -->
<script lang="ts">
  import { onMount } from 'svelte';
  import { Action } from '../api/resource.svelte';
  import { call, type Answer } from '../api/tree';
  import type { Context, Fn } from '../api/types';
  import { withoutCommands } from '../format/hints';
  import { title } from '../format/paths';
  import { caption } from '../format/words';
  import Dialog from '../ui/Dialog.svelte';
  import Icon from '../ui/Icon.svelte';
  import CommandOutcome from './CommandOutcome.svelte';
  import { given, toDraft, toInput, type Draft } from './draft';
  import Field from './Field.svelte';
  import Owner from './Owner.svelte';
  import Results from './Results.svelte';

  /** `atOnce` skips the confirmation, for read-only functions. */
  let {
    context,
    fn,
    atOnce = false,
    close,
  }: { context: Context; fn: Fn; atOnce?: boolean; close: () => void } = $props();

  const SECRETS = ['token', 'password', 'community', 'proxy_password'];
  const action = new Action();
  let drafts = $state<Record<string, Draft>>({});
  let answer = $state.raw<Answer>();

  async function run() {
    const required = fn.parameters.filter((p) => !p.optional && p.type === 'bool').map((p) => [p.name, false]);
    const input = toInput(fn.parameters, { ...Object.fromEntries(required), ...given(fn.parameters, drafts) });
    answer = await call(`${context.path}:${fn.name}`, input, context.stale ? '10m' : undefined);
  }

  onMount(() => {
    if (atOnce && !context.stale) void action.run(run);
  });
</script>

<Dialog
  help="form/command"
  title="{caption(fn.name)}: {title(context)}"
  submit={context.stale ? 'Queue for 10 minutes' : 'Run'}
  onsubmit={answer ? undefined : run}
  wide={fn.results.some((r) => r.type === 'table')}
  {action}
  {close}
>
  {#if !answer}
    <p class="soft">{withoutCommands(fn.description ?? '')}</p>
    {#each fn.parameters as spec (spec.name)}
      <Field
        spec={{ ...spec, secret: SECRETS.includes(spec.name) }}
        value={drafts[spec.name] ?? toDraft(spec, null)}
        required={!spec.optional}
        remark={spec.optional ? undefined : 'Required'}
        invalid={action.problem?.field === spec.name}
        onchange={(draft) => (drafts[spec.name] = draft)}
      />
    {/each}
    <Owner {context} />
  {:else if answer.request && answer.request.fate !== 'done'}
    <p class="notice" data-tone="unknown" role="status">
      <Icon name="shelve" />Queued, not done yet. Settings › Queued requests shows the outcome.
    </p>
  {:else if answer.command}
    <CommandOutcome report={answer.command} />
    <Results results={answer.results} />
  {:else}
    <p class="row soft" role="status">
      <Icon name="check" />Done{answer.via?.length ? ` at ${answer.via.at(-1)}` : ''}
    </p>
    <Results results={answer.results} />
  {/if}
</Dialog>
