<!-- One control of a generated form, chosen by the declared type. -->
<script lang="ts">
  import type { FieldSpec } from '../api/types';
  import { caption } from '../format/words';
  import type { Draft } from './draft';
  import { choices, CODE, MULTILINE, placeholder, suggestions } from './hints';
  import Matches from './Matches.svelte';
  import { namingOf, treeOf } from './paths';
  import Picker from './Picker.svelte';
  import TableEditor from './TableEditor.svelte';

  interface Props {
    spec: FieldSpec;
    value: Draft;
    onchange: (value: Draft) => void;
    /** The kind of the context and the path of its node, for suggestions. */
    kind?: string;
    site?: string;
    disabled?: boolean;
    invalid?: boolean;
    required?: boolean;
    /** A remark beside the caption, such as "Changed". */
    remark?: string;
  }
  let {
    spec,
    value,
    onchange,
    kind = '',
    site = '/',
    disabled = false,
    invalid = false,
    required = false,
    remark,
  }: Props = $props();

  const id = $props.id();
  let suggested = $state<string[]>([]);
  const options = $derived(choices(spec, kind));
  const naming = $derived(namingOf(spec, kind));
  const common = $derived({ id, disabled, required, 'aria-invalid': invalid, 'aria-describedby': `${id}-hint` });
  const typed = (event: { currentTarget: { value: string } }) => onchange(event.currentTarget.value);
  const suggest = () =>
    suggestions(spec.name, kind, site).then(
      (found) => (suggested = found),
      () => {},
    );
</script>

<div
  class="field"
  role={typeof value === 'object' ? 'group' : undefined}
  aria-labelledby={typeof value === 'object' ? `${id}-caption` : undefined}
>
  <div class="row">
    {#if typeof value === 'boolean'}<input
        type="checkbox"
        {...common}
        required={false}
        checked={value}
        onchange={(e) => onchange(e.currentTarget.checked)}
      />{/if}
    <label id="{id}-caption" for={id} title={spec.name}>{caption(spec.name)}</label>
    {#if spec.unit}<span class="hint">{spec.unit}</span>{/if}
    {#if remark}<span class="badge">{remark}</span>{/if}
  </div>
  {#if typeof value === 'object'}
    <TableEditor table={value} {disabled} {onchange} />
  {:else if typeof value === 'string'}
    {#if options}
      <select class="input" {...common} {value} onchange={typed}>
        {#each new Set([...options, value]) as option (option)}<option value={option}>
            {option || 'Not set'}
          </option>{/each}
      </select>
    {:else if MULTILINE.includes(spec.name) || MULTILINE.includes(`${kind}:${spec.name}`) || value.includes('\n')}
      <textarea
        class="input mono"
        {...common}
        {value}
        rows="2"
        spellcheck="false"
        placeholder={placeholder(spec, kind)}
        oninput={typed}></textarea>
    {:else}
      <div class="row wrapping control">
        <input
          class={['input', { mono: CODE.includes(spec.name) }]}
          {...common}
          {value}
          type={spec.secret ? 'password' : 'text'}
          autocomplete={spec.secret ? 'new-password' : 'off'}
          autocapitalize="off"
          spellcheck="false"
          list={suggested.length ? `${id}-list` : undefined}
          placeholder={spec.secret ? 'Secret: never shown again' : placeholder(spec, kind)}
          oninput={typed}
          onfocus={suggest}
        />
        {#if !disabled && (naming || spec.type === 'time')}
          <Picker {naming} {value} root={treeOf(site)} of="{id}-caption" {onchange} />
        {/if}
      </div>
      {#if naming?.patterns}<Matches text={value} root={treeOf(site)} {naming} />{/if}
      <datalist id="{id}-list">
        {#each suggested as option (option)}<option value={option}></option>{/each}
      </datalist>
    {/if}
  {/if}
  <p class="hint" id="{id}-hint">{spec.description}</p>
</div>

<style>
  .control > input {
    flex: 1 1 160px;
  }
</style>
