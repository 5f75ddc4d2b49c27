<!-- Chooses a tenant template, and asks for its variables. -->
<script lang="ts" module>
  export interface Template {
    file: string;
    text: string;
    variables: { name: string; value: string; required: boolean }[];
    secrets: string;
  }
</script>

<script lang="ts">
  import { Action } from '../../../api/resource.svelte';
  import { ask, records } from '../../../api/tree';
  import Failure from '../../../ui/Failure.svelte';

  let { template = $bindable() }: { template: Template | undefined } = $props();

  const reading = new Action();

  async function choose(input: HTMLInputElement) {
    const file = input.files?.[0];
    template = undefined;
    if (!file) return;
    try {
      const text = await file.text();
      const { variables } = await ask('/system:template_variables', { template: text, file: file.name });
      const declared = records(variables).map((v) => ({
        name: v.name ?? '',
        value: v.default ?? '',
        required: v.required === 'true',
      }));
      template = { file: file.name, text, variables: declared, secrets: '' };
    } catch (problem) {
      input.value = ''; // so that the corrected file can be chosen
      throw problem;
    }
  }
</script>

<label class="field">
  <span>Template (optional)</span>
  <input type="file" accept=".yaml,.yml" onchange={({ currentTarget }) => reading.run(() => choose(currentTarget))} />
</label>
<Failure problem={reading.problem} />
{#if template}
  {#each template.variables as variable (variable.name)}
    <label class="field">
      <span>{variable.name}</span><input class="input" required={variable.required} bind:value={variable.value} />
    </label>
  {/each}
  {#if template.text.includes('secret:')}
    <label class="field">
      <span>Secrets, one “NAME: VALUE” on each line</span>
      <textarea class="input mono" autocomplete="off" spellcheck="false" bind:value={template.secrets}></textarea>
    </label>
  {/if}
{/if}
