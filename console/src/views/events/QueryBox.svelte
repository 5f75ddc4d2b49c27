<script lang="ts">
  import { SEVERITIES } from '../../format/tones';
  import Icon from '../../ui/Icon.svelte';
  import { FILTERS, quote } from './query';

  let {
    query,
    values,
    onsearch,
  }: { query: string; values: (key: string) => string[]; onsearch: (query: string) => void } = $props();

  const id = $props.id();
  let text = $derived(query);
  let open = $state(false);
  let active = $state(-1);

  const options = $derived.by(() => {
    if (/(^|\s)where:/.test(text)) return [];
    const word = /\S*$/.exec(text)?.[0] ?? '';
    const before = text.slice(0, text.length - word.length);
    const [, key, typed = ''] = /^(\w+):(.*)$/.exec(word) ?? [];
    if (!key)
      return Object.entries(FILTERS)
        .filter(([name]) => name.startsWith(word))
        .map(([name, hint]) => ({ label: `${name}:`, hint, text: `${before}${name}:` }));
    const known = key === 'severity' ? SEVERITIES : key === 'log' ? ['event', 'alert'] : values(key);
    return known
      .filter((value) => value.includes(typed))
      .map((value) => ({ label: value, hint: '', text: `${before}${key}:${quote(value)} ` }));
  });
  const shown = $derived(open && options.length > 0);

  function complete(to: string) {
    [text, active] = [to, -1];
    if (to.endsWith(' ')) search();
  }

  function search() {
    open = false;
    onsearch(text.trim());
  }

  function onkeydown(event: KeyboardEvent) {
    const option = shown ? options[active] : undefined;
    if (event.key === 'ArrowDown') [open, active] = [true, Math.min(active + 1, options.length - 1)];
    else if (event.key === 'ArrowUp') active = Math.max(active - 1, -1);
    else if (option && (event.key === 'Enter' || event.key === 'Tab')) complete(option.text);
    else if (event.key === 'Enter') search();
    else if (event.key === 'Escape' && shown) open = false;
    else return;
    event.preventDefault();
  }
</script>

<div class="search grow">
  <Icon name="search" />
  <input
    class="input"
    role="combobox"
    data-search
    aria-label="Search events"
    aria-expanded={shown}
    aria-controls={id}
    aria-autocomplete="list"
    aria-activedescendant={shown && active >= 0 ? `${id}-${active}` : undefined}
    placeholder="Words, or filters such as severity:warning source:gate-2"
    autocomplete="off"
    autocapitalize="off"
    spellcheck="false"
    bind:value={text}
    {onkeydown}
    oninput={() => ([open, active] = [true, -1])}
    onclick={() => (open = true)}
    onblur={() => (open = false)}
  />
  <ul {id} role="listbox" aria-label="Completions" hidden={!shown}>
    {#each options as option, i (option.label)}
      <li
        id="{id}-{i}"
        class="row"
        role="option"
        aria-selected={i === active}
        onpointerdown={(event) => {
          event.preventDefault();
          complete(option.text);
        }}
      >
        <code class="clip">{option.label}</code><span class="muted clip">{option.hint}</span>
      </li>
    {/each}
  </ul>
</div>

<style>
  .search {
    min-width: 200px;
  }
  ul {
    position: absolute;
    top: calc(100% + 4px);
    z-index: 4;
    width: min(100%, 480px);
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
    color: var(--text);
    cursor: pointer;
  }
  li:hover,
  [aria-selected='true'] {
    background: var(--accent-soft);
  }
  code {
    min-width: 88px;
  }
</style>
