<!-- A PromQL editor that completes variables, functions, labels and their values. -->
<script lang="ts">
  import { tick } from 'svelte';
  import { Resource } from '../api/resource.svelte';
  import { labelNames, labelValues, metrics } from './prometheus';
  import { expected, FUNCTIONS, selector } from './promql';

  let { text = $bindable(), onrun }: { text: string; onrun?: () => void } = $props();

  const id = $props.id();
  let input: HTMLInputElement;
  let caret = $state(0);
  let open = $state(false);
  let active = $state(-1);

  const wanted = $derived(expected(text.slice(0, caret)));
  const asked = $derived(JSON.stringify({ ...wanted, typed: '' }));
  const offered = new Resource(async (signal) => {
    const next = JSON.parse(asked) as typeof wanted;
    switch (next.what) {
      case 'name':
        return [
          ...(await metrics(signal)).map(({ name, help }) => ({ label: name, hint: help, insert: selector(name) })),
          ...Object.entries(FUNCTIONS).map(([name, hint]) => ({ label: `${name}()`, hint, insert: `${name}(` })),
        ];
      case 'label':
        return (await labelNames(signal)).map((label) => ({
          label,
          hint: '',
          insert: selector(label).replace(/[{}]/g, '') + (next.matcher ? '=' : ''),
        }));
      case 'value':
        return (await labelValues(next.label, next.metric, signal)).map((label) => ({
          label,
          hint: '',
          insert: JSON.stringify(label),
        }));
      default:
        return [];
    }
  });
  const options = $derived.by(() => {
    const typed = wanted.typed.replace(/^["'`]/, '').toLowerCase();
    const place = (option: { label: string }) => option.label.toLowerCase().indexOf(typed);
    const matching = offered.value?.filter((option) => place(option) >= 0 && option.insert !== wanted.typed) ?? [];
    return matching.sort((a, b) => Math.sign(place(a)) - Math.sign(place(b))).slice(0, 50);
  });
  const shown = $derived(open && options.length > 0);

  function moved() {
    [caret, open, active] = [input.selectionStart ?? 0, true, -1];
  }

  async function complete(insert: string) {
    const start = caret - wanted.typed.length;
    // The rest of a word or a string that the caret stands in is replaced too.
    const rest = text.slice(caret).replace(wanted.what === 'value' && wanted.typed ? /^[^"',}]*["']/ : /^\w*/, '');
    text = text.slice(0, start) + insert + rest;
    [caret, active, open] = [start + insert.length, -1, /[(=]$/.test(insert)];
    await tick();
    input.setSelectionRange(caret, caret);
  }

  function onkeydown(event: KeyboardEvent) {
    const option = shown ? options[event.key === 'Tab' && wanted.typed ? Math.max(active, 0) : active] : undefined;
    if (event.key === 'ArrowDown' && !open) moved();
    else if (event.key === 'ArrowDown') active = Math.min(active + 1, options.length - 1);
    else if (event.key === 'ArrowUp') active = Math.max(active - 1, -1);
    else if (option && (event.key === 'Enter' || event.key === 'Tab')) void complete(option.insert);
    else if (event.key === 'Escape' && shown) open = false;
    else if (event.key === 'Enter' && onrun) {
      open = false;
      onrun();
    } else {
      if (/^(Arrow|Home|End)/.test(event.key)) open = false;
      return;
    }
    event.preventDefault();
    document.getElementById(`${id}-${active}`)?.scrollIntoView({ block: 'nearest' });
  }
</script>

<div class="query grow">
  <input
    class="input mono"
    role="combobox"
    data-search
    aria-label="PromQL query"
    aria-expanded={shown}
    aria-controls={id}
    aria-autocomplete="list"
    aria-activedescendant={shown && active >= 0 ? `${id}-${active}` : undefined}
    placeholder="e.g. avg by (node) (cpu_percent)"
    autocomplete="off"
    autocapitalize="off"
    spellcheck="false"
    bind:this={input}
    bind:value={text}
    {onkeydown}
    oninput={moved}
    onclick={moved}
    onblur={() => (open = false)}
  />
  <ul {id} role="listbox" aria-label="Completions" tabindex="-1" hidden={!shown}>
    {#each options as option, i (i)}
      <li
        id="{id}-{i}"
        class="row"
        role="option"
        aria-selected={i === active}
        onpointerdown={(event) => {
          event.preventDefault();
          void complete(option.insert);
        }}
      >
        <code class="clip">{option.label}</code><span class="grow muted clip small">{option.hint}</span>
      </li>
    {/each}
  </ul>
</div>

<style>
  .query {
    position: relative;
    min-width: 200px;
  }
  ul {
    position: absolute;
    top: calc(100% + 4px);
    z-index: 4;
    width: min(100%, 560px);
    max-height: 250px;
    overflow: auto;
    padding: 4px;
    border: 1px solid var(--line-strong);
    border-radius: 8px;
    background: var(--raised);
    box-shadow: var(--shadow);
  }
  li {
    height: 30px;
    padding: 0 8px;
    border-radius: 4px;
    cursor: pointer;
  }
  li:hover,
  [aria-selected='true'] {
    background: var(--accent-soft);
  }
  code {
    min-width: 140px;
  }
</style>
