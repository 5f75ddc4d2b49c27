<!-- The command palette: views, actions, open alerts, the contexts of all tiers, and the manual. -->
<script lang="ts">
  import { openManual, searchManual } from '../api/help';
  import { Resource } from '../api/resource.svelte';
  import { find, isListed } from '../api/tree';
  import type { Child } from '../api/types';
  import { title } from '../format/paths';
  import { alerts } from '../state/alerts.svelte';
  import { useSites } from '../state/overview.svelte';
  import { route } from '../state/route.svelte';
  import Icon from '../ui/Icon.svelte';
  import { kindIcon } from '../ui/icons';
  import { commands, type Command } from './commands';

  let { close }: { close: () => void } = $props();

  const sites = useSites();
  let text = $state('');
  let active = $state(0);

  const query = $derived(text.trim());
  const matches = (label: string) =>
    query
      .toLowerCase()
      .split(/\s+/)
      .every((word) => label.toLowerCase().includes(word));
  /** A match in the label counts more than one in the path, and a device more than a definition. */
  const rank = (c: Child) => 2 * Number(matches(title(c))) + Number(Boolean(c.state));
  const found = new Resource(async (signal) =>
    query.length > 1 ? (await find({ text: query, limit: 30 }, signal)).children : [],
  );
  const sections = new Resource(async (signal) => (query.length > 2 ? searchManual(query, signal) : []));

  const options = $derived.by((): Command[] => {
    const offered = commands(sites.remote.map((s) => s.path));
    const fixed = offered.filter((c) => matches(c.label));
    const related = offered.filter((c) => !matches(c.label) && matches(`${c.label} ${c.words ?? ''}`));
    if (!query) return fixed;
    const contexts = found.value?.filter(isListed).toSorted((a, b) => rank(b) - rank(a)) ?? [];
    return [
      ...fixed,
      ...contexts.slice(0, 8).map((c) => ({
        group: 'Contexts',
        label: title(c),
        hint: `${sites.title(sites.of(c.path))} · ${c.kind}`,
        icon: kindIcon(c.kind),
        run: () => route.go(route.to(c.kind === 'dashboard' ? 'dashboards' : 'tree', { path: c.path })),
      })),
      ...(alerts.value ?? [])
        .filter((a) => matches(`${a.message} ${a.node}`))
        .slice(0, 4)
        .map((a): Command => ({
          group: 'Open alerts',
          label: a.message,
          hint: sites.siteOf(a),
          icon: 'alerts',
          run: () => route.go(route.to('alerts', { alert: a.id })),
        })),
      {
        group: 'Search',
        label: `Search events for “${query}”`,
        icon: 'search',
        run: () => route.go(route.to('events', { q: query })),
      },
      ...related.map((c) => ({ ...c, group: 'Related actions' })),
      ...(sections.value ?? []).map(({ url, page, section, part }): Command => ({
        group: 'Manual',
        label: section ? `${page} › ${section}` : page,
        hint: part,
        icon: 'help',
        run: () => openManual(url),
      })),
    ];
  });

  function choose(command: Command | undefined) {
    close();
    command?.run();
  }

  function onkeydown(event: KeyboardEvent) {
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (step) active = (active + step + options.length) % options.length;
    else if (event.key === 'Enter') choose(options[active]);
    else return;
    event.preventDefault();
    document.getElementById(`command-${active}`)?.scrollIntoView({ block: 'nearest' });
  }
</script>

<dialog aria-label="Command palette" closedby="any" onclose={close} {@attach (dialog) => dialog.showModal()}>
  <label class="row entry">
    <Icon name="search" size={16} />
    <input
      role="combobox"
      aria-label="Search or run a command"
      aria-expanded="true"
      aria-controls="commands"
      aria-activedescendant="command-{active}"
      placeholder="Search devices, alerts, commands and the manual"
      autocomplete="off"
      autocapitalize="off"
      spellcheck="false"
      bind:value={text}
      oninput={() => (active = 0)}
      {onkeydown}
    />
    <kbd>Esc</kbd>
  </label>
  <div id="commands" role="listbox" aria-label="Results" tabindex="-1">
    {#each options as option, i (i)}
      {#if option.group !== options[i - 1]?.group}<p class="hint" aria-hidden="true">{option.group}</p>{/if}
      <!-- svelte-ignore a11y_click_events_have_key_events (the input handles the keys) -->
      <div
        id="command-{i}"
        class="row option"
        role="option"
        tabindex="-1"
        aria-selected={i === active}
        onpointermove={() => (active = i)}
        onclick={() => choose(option)}
      >
        <Icon name={option.icon} /><span class="clip label">{option.label}</span><span class="grow clip muted small">
          {option.hint}
        </span>
        {#each option.keys?.split(' ') ?? [] as key (key)}<kbd>{key}</kbd>{/each}
      </div>
    {/each}
  </div>
</dialog>

<style>
  dialog {
    width: 620px;
    max-width: calc(100vw - 16px);
    margin: 12vh auto auto;
    padding: 0;
    border: 1px solid var(--line-strong);
    border-radius: 12px;
    background: var(--surface);
    box-shadow: var(--shadow);
    color: inherit;
  }
  dialog::backdrop {
    background: var(--scrim);
  }
  .entry {
    gap: 10px;
    padding: 0 16px;
    border-bottom: 1px solid var(--line);
    color: var(--text-3);
  }
  input {
    flex: 1;
    min-width: 0;
    height: 52px;
    border: 0;
    outline: 0;
    background: none;
    color: var(--text);
    font-size: 16px;
  }
  #commands {
    max-height: min(440px, 60dvh);
    overflow: auto;
    padding: 0 8px 8px;
    scroll-padding-block: 36px 8px;
  }
  p {
    padding: 12px 8px 4px;
  }
  .option {
    height: 34px;
    padding: 0 8px;
    border-radius: var(--radius);
    color: var(--text-3);
    cursor: pointer;
  }
  .label {
    max-width: 75%;
    margin-left: 2px;
    color: var(--text);
  }
  [aria-selected='true'] {
    background: var(--accent-soft);
    color: var(--accent);
  }
</style>
