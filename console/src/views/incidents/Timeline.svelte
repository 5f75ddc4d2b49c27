<script lang="ts">
  import type { Incident, IncidentEntry } from '../../api/types';
  import { monthAndDay } from '../../format/time';
  import { capital, plural } from '../../format/words';
  import Entry from './Entry.svelte';
  import NoteBox from './NoteBox.svelte';

  interface Props {
    incident: Incident;
    included: Incident[];
    entries: IncidentEntry[];
    warnings: string[];
  }
  let { incident, included, entries, warnings }: Props = $props();

  const PAGE = 200;

  let limit = $state(PAGE);
  let notesOnly = $state(false);
  const matching = $derived(entries.filter((entry) => !notesOnly || entry.kind === 'note'));
  const shown = $derived(matching.slice(-limit).reverse());
  const days = $derived(shown.map((entry) => monthAndDay(entry.written)));
</script>

<section class="card" aria-labelledby="timeline">
  <header>
    <h2 id="timeline">Timeline</h2>
    <span class="muted grow clip">newest first</span>
    <div class="segments" role="group" aria-label="Which entries">
      <button aria-pressed={!notesOnly} onclick={() => (notesOnly = false)}>All</button>
      <button aria-pressed={notesOnly} onclick={() => (notesOnly = true)}>Notes</button>
    </div>
  </header>
  {#if incident.may_act}<NoteBox id={incident.id} />{/if}
  {#each warnings as warning, i (i)}<p class="warning small toned" data-tone="unknown">{capital(warning)}</p>{/each}
  <ol>
    {#each shown as entry, i (matching.length - i)}
      {#if days[i] !== days[i - 1]}<li><h3>{days[i]}</h3></li>{/if}
      <Entry {entry} {included} />
    {:else}<li class="muted">Nothing yet</li>{/each}
    {#if matching.length > limit}
      <li>
        <button class="button" onclick={() => (limit += PAGE)}>
          Show more of {plural(matching.length - limit, 'earlier entry', 'earlier entries')}
        </button>
      </li>
    {/if}
  </ol>
</section>

<style>
  ol {
    padding: 12px 16px 4px;
  }
  li {
    padding-bottom: 8px;
  }
  .warning {
    padding: 6px 16px;
    background: var(--tone-soft);
  }
</style>
