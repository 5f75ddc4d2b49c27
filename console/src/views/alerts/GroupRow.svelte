<!-- The heading of a group of alerts: its counts, and while it is closed, its worst alert. -->
<script lang="ts">
  import { needsAttention } from '../../api/alerts';
  import { SEVERITIES, toneOf } from '../../format/tones';
  import { caption, plural } from '../../format/words';
  import { labelOf } from '../../state/labels.svelte';
  import { useSites } from '../../state/overview.svelte';
  import { route } from '../../state/route.svelte';
  import Icon from '../../ui/Icon.svelte';
  import Mark from '../../ui/Mark.svelte';
  import type { Group } from './groups';
  import { subjectOf } from './names';

  interface Props {
    group: Group;
    /** How many of its root causes are listed below it. */
    shown: number;
    /** One line with a check box, instead of two lines. */
    table: boolean;
    checked: boolean;
    ontoggle: () => void;
    oncheck: () => void;
  }
  let { group, shown, table, checked, ontoggle, oncheck }: Props = $props();

  const sites = useSites();
  const { first, alerts, causes, by } = $derived(group);
  const open = $derived(shown === causes.length);
  const title = $derived.by(() => {
    if (by === 'site') return sites.siteOf(first);
    if (by === 'device') return first.device ? labelOf(first.device) : subjectOf(first);
    const check = first.definition.endsWith('/alerts/checks') && first.labels?.check;
    return check ? caption(check) : labelOf(first.definition);
  });
  const active = $derived(alerts.filter((alert) => alert.active));
  const counts = $derived(
    SEVERITIES.map((word) => ({ word, count: active.filter((a) => a.severity === word).length })).filter(
      (c) => c.count,
    ),
  );
  const waiting = $derived(alerts.filter(needsAttention));
  const unknown = $derived(alerts.filter((alert) => alert.unknown).length);
  const blinks = $derived(route.params.wall && !open && waiting.some((a) => a.active && a.severity === 'critical'));
</script>

<div
  class={['group', { table, blinks, urgent: waiting.length, stale: unknown && unknown === alerts.length }]}
  data-tone={first.active ? toneOf(first.severity) : 'off'}
>
  {#if table}
    <span role="gridcell" class="row">
      <input type="checkbox" tabindex="-1" aria-label="Select group" {checked} onchange={oncheck} />
    </span>
  {/if}
  <span role="gridcell" class="name row">
    <button class="row" tabindex="-1" aria-expanded={open} {title} onclick={ontoggle}>
      <Icon name={open ? 'down' : 'right'} size={14} /><bdi class="clip">{title}</bdi>
    </button>
    {#if by === 'device'}<bdi class="site clip muted">{sites.siteOf(first)}</bdi>{/if}
  </span>
  <span role="gridcell" class="counts severity row small">
    {#each counts as { word, count } (word)}
      <span class="row toned number" data-tone={toneOf(word)}>
        <Mark tone={toneOf(word)} size={10} />{count} <span class="word">{word}</span>
      </span>
    {/each}
    {#if active.length < alerts.length}<span class="muted">{alerts.length - active.length} cleared</span>{/if}
    {#if unknown}<span class="badge" data-tone="unknown">{unknown} unknown</span>{/if}
  </span>
  <span role="gridcell" class="worst clip soft" title={shown ? undefined : first.message}>
    {#if !alerts.length}No longer listed{:else if open}{plural(alerts.length, 'alert')}{:else if shown}{shown} shown, {causes.length -
        shown} more{:else}{first.message}{/if}
  </span>
  <span role="gridcell" class="waiting muted small number">
    {#if waiting.length}{waiting.length} unacknowledged{/if}
  </span>
</div>

<style>
  .group {
    display: grid;
    grid-template: 22px 20px / minmax(0, 1fr) auto;
    align-content: center;
    align-items: center;
    gap: 0 12px;
    height: 100%;
    padding: 0 16px;
    border-bottom: 1px solid var(--line);
    background-color: var(--sunken);
    white-space: nowrap;
  }
  .group.table {
    grid-template: auto / 14px minmax(0, 2fr) minmax(200px, max-content) minmax(0, 2fr) 176px;
  }
  .urgent {
    box-shadow: inset 3px 0 var(--tone-mark);
  }
  .name button {
    gap: 4px;
    min-width: 0;
    min-height: 24px;
    font-weight: 600;
  }
  .site {
    flex: 0 2 auto;
  }
  .counts .row {
    gap: 4px;
  }
  .group:not(.table) {
    .worst {
      padding-left: 18px;
      font-size: 12px;
    }
    .counts,
    .waiting {
      justify-self: end;
    }
  }
  @container (max-width: 500px) {
    .word {
      position: absolute;
      clip-path: inset(50%);
      width: 1px;
      overflow: hidden;
    }
  }
</style>
