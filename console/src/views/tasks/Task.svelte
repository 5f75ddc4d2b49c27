<!-- One task: its script, its runs and its settings. -->
<script lang="ts">
  import { Action, Resource } from '../../api/resource.svelte';
  import { byName, call, describe, remove } from '../../api/tree';
  import type { Context } from '../../api/types';
  import Changes from '../../changes/Changes.svelte';
  import { RESTORABLE, toastRemoved } from '../../changes/removal';
  import { title } from '../../format/paths';
  import SettingsForm from '../../forms/SettingsForm.svelte';
  import { openDialog } from '../../state/overlays.svelte';
  import { route } from '../../state/route.svelte';
  import { session } from '../../state/session.svelte';
  import Confirm from '../../ui/Confirm.svelte';
  import Failure from '../../ui/Failure.svelte';
  import Icon from '../../ui/Icon.svelte';
  import Loaded from '../../ui/Loaded.svelte';
  import Status from '../../ui/Status.svelte';
  import Tabs from '../../ui/Tabs.svelte';
  import Runs from './Runs.svelte';
  import Script from './Script.svelte';

  let { path }: { path: string } = $props();

  const TABS = [
    { id: 'script', label: 'Script' },
    { id: 'runs', label: 'Runs' },
    { id: 'settings', label: 'Triggers and limits' },
    { id: 'changes', label: 'Changes' },
  ];
  const task = new Resource((signal) => describe(path, signal), 2000);
  const section = $derived(TABS.find((t) => t.id === route.params.section)?.id ?? 'script');
  const starting = new Action();
  let input = $state('');

  const text = (c: Context, name: string) =>
    String([...c.settings, ...c.variables].find((entry) => entry.name === name)?.value ?? '');

  async function run() {
    const { results } = await call(`${path}:run`, { values: { input, async: true } });
    route.go(route.with({ section: 'runs', run: String(byName(results).run) }));
  }

  const confirmRemoval = (c: Context) =>
    openDialog(Confirm, {
      title: `Remove ${title(c)}?`,
      text: `The task is removed, and its runs are deleted. ${RESTORABLE}`,
      submit: 'Remove',
      run: async () => {
        await remove(path);
        toastRemoved(title(c), [path]);
        route.go(route.to('tasks'));
      },
    });
</script>

<div class="view">
  <Loaded from={task}>
    {#snippet children(context)}
      {const state = $derived(context.stale ? 'stale' : text(context, 'state'))}
      <div class="bar">
        <a class="button quiet icon" href={route.to('tasks')} aria-label="All tasks"><Icon name="left" /></a>
        <h1>{title(context)}</h1>
        {#if state}<Status word={state} />{/if}
        <span class="grow muted clip">{text(context, 'problem')}</span>
        <span class="muted">Runs as {text(context, 'author')}</span>
        {#if session.can(path, 'configure')}
          <button class="button" onclick={() => confirmRemoval(context)}>Remove</button>
        {/if}
        {#if session.can(path, 'operate')}
          <button
            class="button"
            disabled={starting.busy}
            title="Runs the saved script"
            onclick={() => starting.run(run)}
          >
            <Icon name="play" />Run now
          </button>
        {/if}
      </div>
      <Tabs label="Task" tabs={TABS} current={section} link={(id) => route.with({ section: id })} />
      {#if starting.problem}<div class="pad"><Failure problem={starting.problem} /></div>{/if}
      <!-- The editor stays mounted, so that a look at the runs does not discard a draft. -->
      <Script {context} saved={text(context, 'script')} hidden={section !== 'script'} bind:input />
      {#if section === 'runs'}<Runs {path} />
      {:else if section === 'changes'}<div class="scroll pad"><Changes query={{ path }} /></div>
      {:else if section === 'settings'}
        <div class="scroll"><SettingsForm {context} only={(name) => name !== 'script'} /></div>
      {/if}
    {/snippet}
  </Loaded>
</div>
