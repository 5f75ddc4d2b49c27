<!-- Declares a dashboard's variables. The node refuses to remove one that a widget uses. -->
<script lang="ts">
  import { untrack } from 'svelte';
  import { Resource } from '../../api/resource.svelte';
  import { change } from '../../api/tree';
  import Dialog from '../../ui/Dialog.svelte';
  import Icon from '../../ui/Icon.svelte';
  import { choicesOf } from './choices.svelte';
  import { compact, type Dashboard } from './model';

  let { dashboard, close }: { dashboard: Dashboard; close: () => void } = $props();

  const MAX_VARIABLES = 8;
  const variables = $state(untrack(() => dashboard.variables.map((one) => ({ ...one }))));

  const previews = new Resource((signal) =>
    Promise.all(
      variables.map((variable) =>
        choicesOf(dashboard.root, variable, signal).then(
          ({ all, partial }) =>
            `Matches ${all.length}${partial ? ' or more' : ''}${all.length ? ': ' : ''}` +
            all
              .slice(0, 4)
              .map((one) => one.label)
              .join(', ') +
            (all.length > 4 ? ', …' : ''),
          (error: Error) => error.message,
        ),
      ),
    ),
  );

  async function save() {
    const settings = { variables: JSON.stringify(variables.map(compact)) };
    await change(dashboard.context.path, dashboard.context.revision, { settings });
    close();
  }
</script>

<Dialog help="form/dashboard-variables" title="Variables" onsubmit={save} wide {close}>
  <p class="soft">
    A variable lets the viewer pick a device, so that one dashboard serves them all. Values that you add from the picked
    device then follow the picker.
  </p>
  {#each variables as variable, i (variable)}
    <div class="stack tight variable" role="group" aria-label="Variable {i + 1}">
      <div class="columns">
        <label class="field">
          <span>Name</span><input class="input mono" required placeholder="pump" bind:value={variable.name} />
        </label>
        <label class="field"><span>Label</span><input class="input" bind:value={variable.label} /></label>
        <label class="field">
          <span>Pattern</span><input class="input mono" required bind:value={variable.pattern} />
        </label>
        <label class="field">
          <span>Path or label contains</span><input class="input" bind:value={variable.contains} />
        </label>
        <label class="field">
          <span>Tags</span><input class="input mono" placeholder="hall=2" bind:value={variable.tags} />
        </label>
      </div>
      <div class="row">
        <p class="hint grow" role="status"><bdi>{previews.value?.[i] ?? '…'}</bdi></p>
        <button type="button" class="button quiet" onclick={() => variables.splice(i, 1)}>Remove</button>
      </div>
    </div>
  {/each}
  <div class="row">
    <button
      type="button"
      class="button"
      disabled={variables.length >= MAX_VARIABLES}
      onclick={() => variables.push({ name: '', pattern: '/devices/*' })}
    >
      <Icon name="add" />Add a variable
    </button>
  </div>
</Dialog>

<style>
  .variable {
    padding-top: 16px;
    border-top: 1px solid var(--line);
  }
</style>
