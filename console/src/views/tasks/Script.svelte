<!-- Edits a task's script, and tests the draft without saving it. -->
<script lang="ts">
  import { Action } from '../../api/resource.svelte';
  import { byName, call, change } from '../../api/tree';
  import type { Context, Value } from '../../api/types';
  import { toast } from '../../state/overlays.svelte';
  import { session } from '../../state/session.svelte';
  import Failure from '../../ui/Failure.svelte';
  import Editor from './Editor.svelte';
  import Outcome from './Outcome.svelte';
  import { lineOf, REFERENCE } from './task';

  interface Props {
    context: Context;
    saved: string;
    hidden: boolean;
    input: string;
  }
  let { context, saved, hidden, input = $bindable() }: Props = $props();

  const action = new Action();
  /** The edited text, and the saved one that it began with. */
  let draft = $state<{ text: string; base: string }>();
  let live = $state(false);
  let outcome = $state.raw<Record<string, Value>>();

  const script = $derived(draft?.text ?? saved);
  const changed = $derived(script !== saved);
  const conflict = $derived(changed && draft?.base !== saved);
  const editable = $derived(session.can(context.path, 'configure'));

  $effect(() => {
    if (!changed) draft = undefined;
  });

  async function test() {
    outcome = undefined;
    outcome = byName((await call(`${context.path}:test`, { values: { script, input, live } })).results);
  }

  async function save() {
    await change(context.path, context.revision, { settings: { script } });
    toast('Script saved');
  }
</script>

<svelte:window onbeforeunload={(event) => changed && event.preventDefault()} />

<div class={['script', { hidden }]}>
  <div class="view">
    <Editor
      text={script}
      readonly={!editable}
      marked={lineOf(action.problem?.message ?? outcome?.error)}
      onchange={(text) => (draft = { text, base: draft?.base ?? saved })}
    />
    {#if changed}
      <footer class="row wrapping">
        <span class="grow soft">
          {conflict
            ? 'Someone else changed the script while you were editing.'
            : 'Once saved, it runs with your rights.'}
        </span>
        <button class="button" onclick={() => (draft = undefined)}>{conflict ? 'Keep theirs' : 'Discard'}</button>
        <button class="button primary" disabled={action.busy} onclick={() => action.run(save)}>
          {conflict ? 'Overwrite' : 'Save'}
        </button>
      </footer>
    {/if}
  </div>
  <section class="stack pad" aria-label="Test">
    <label class="field">
      <span>Input</span>
      <textarea class="input mono" rows="2" spellcheck="false" placeholder="JSON or text" bind:value={input}></textarea>
    </label>
    {#if editable}
      <div class="row">
        <button class="button" disabled={action.busy} onclick={() => action.run(test)}>Test</button>
        <label class="row soft"><input type="checkbox" bind:checked={live} />Carry out changes</label>
      </div>
    {/if}
    <Failure problem={action.problem} />
    {#if outcome}<Outcome {outcome} />{/if}
    <details open={!outcome}>
      <summary>Functions</summary>
      <dl>
        {#each REFERENCE as [code, meaning] (code)}<dt><code>{code}</code></dt>
          <dd class="muted">{meaning}</dd>{/each}
      </dl>
    </details>
  </section>
</div>

<style>
  .script {
    display: flex;
    flex: 1;
    min-height: 0;
  }
  .hidden {
    display: none;
  }
  footer {
    padding: 12px 16px;
    border-top: 1px solid var(--line);
    background: var(--sunken);
  }
  section {
    flex: none;
    width: 380px;
    overflow: auto;
    border-left: 1px solid var(--line);
  }
  dt {
    margin-top: 8px;
  }
  dd {
    margin: 0;
  }
  @media (max-width: 900px) {
    .script {
      flex-direction: column;
    }
    section {
      width: auto;
      max-height: 50%;
      border-top: 1px solid var(--line);
      border-left: 0;
    }
  }
</style>
