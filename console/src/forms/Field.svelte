<!-- One control of a generated form, chosen by what its kind declares. -->
<script lang="ts">
  import type { FieldSpec } from '../api/types';
  import { fromLocalInput, toLocalInput } from '../format/time';
  import { withoutCommands } from '../format/hints';
  import { fromHome } from '../format/home';
  import { caption, lead } from '../format/words';
  import { zone } from '../state/zone.svelte';
  import Choice from './Choice.svelte';
  import { controlOf, placeholder } from './controls';
  import type { Draft } from './draft';
  import Matches from './Matches.svelte';
  import { hasOptions } from './options';
  import { formRoot, namingOf } from './paths';
  import Picker from './Picker.svelte';
  import Schedule from './Schedule.svelte';
  import TableEditor from './TableEditor.svelte';

  interface Props {
    spec: FieldSpec;
    value: Draft;
    onchange: (value: Draft) => void;
    /** The kind of the context and the path of its node, for what the field offers. */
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
    value: draft,
    onchange,
    kind = '',
    site = '/',
    disabled = false,
    invalid = false,
    required = false,
    remark,
  }: Props = $props();

  const id = $props.id();
  const control = $derived(controlOf(kind, spec.name));
  const naming = $derived(namingOf(control));
  const value = $derived(typeof draft === 'string' && (naming || control.kinds) ? fromHome(draft) : draft);
  const unit = $derived(spec.unit ?? control.unit);
  const example = $derived(placeholder(spec, control));
  const suggested = $derived.by(() => {
    if (control.syntax === 'timezone') return Intl.supportedValuesOf('timeZone');
    if (control.syntax === 'hours') return ['mon-fri 08:00-18:00', '22:00-07:00', 'sat,sun'];
    return control.choices ?? [];
  });
  /** A browser would show another spelling of a time as empty. */
  const isClock = $derived(control.syntax === 'clock' && /^(\d\d:\d\d)?$/.test(String(value)));
  const common = $derived({ id, disabled, required, 'aria-invalid': invalid, 'aria-describedby': `${id}-hint` });
  const typed = (event: { currentTarget: { value: string } }) => onchange(event.currentTarget.value);
  const description = $derived(control.syntax === 'cron' ? '' : withoutCommands(spec.description ?? ''));
  let unfolded = $state(false);

  function pickTime(text: string) {
    const time = fromLocalInput(text);
    onchange(Number.isNaN(time) ? '' : new Date(time).toISOString().replace('.000', ''));
  }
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
    {#if unit}<span class="hint">{unit}</span>{/if}
    {#if remark}<span class="badge">{remark}</span>{/if}
  </div>
  {#if typeof value === 'object'}
    <TableEditor table={value} {disabled} {onchange} />
  {:else if typeof value === 'string'}
    {#if hasOptions(control)}
      <Choice {control} {kind} {site} {value} optional={!spec.default && !required} attributes={common} {onchange} />
    {:else if spec.type === 'time'}
      <input
        class="input"
        {...common}
        type="datetime-local"
        title="In {zone.name}"
        value={Number.isNaN(Date.parse(value)) ? '' : toLocalInput(Date.parse(value))}
        onchange={(event) => pickTime(event.currentTarget.value)}
      />
    {:else if control.syntax === 'cron'}
      <Schedule {value} attributes={common} {onchange} />
    {:else if control.syntax === 'lines' || value.includes('\n')}
      <textarea class="input mono" {...common} {value} rows="2" spellcheck="false" placeholder={example} oninput={typed}
      ></textarea>
    {:else}
      <div class="row wrapping control">
        <input
          class={['input', { mono: control.syntax === 'code' || naming }]}
          {...common}
          {value}
          type={spec.secret ? 'password' : isClock ? 'time' : 'text'}
          autocomplete={spec.secret ? 'new-password' : 'off'}
          autocapitalize="off"
          spellcheck="false"
          list={suggested.length ? `${id}-list` : undefined}
          placeholder={example}
          oninput={typed}
        />
        {#if !disabled && naming}
          <Picker {naming} {value} root={formRoot(site)} of="{id}-caption" {onchange} />
        {/if}
      </div>
      {#if naming?.patterns}<Matches text={value} root={formRoot(site)} {naming} />{/if}
      <datalist id="{id}-list">
        {#each suggested as option (option)}<option value={option}></option>{/each}
      </datalist>
    {/if}
  {/if}
  <p class="hint" id="{id}-hint">
    {unfolded ? description : lead(description)}
    {#if !unfolded && lead(description) !== description}<button
        type="button"
        class="link"
        tabindex="-1"
        onclick={() => (unfolded = true)}
      >
        Details
      </button>{/if}
  </p>
</div>

<style>
  .control > input {
    flex: 1 1 160px;
  }
</style>
