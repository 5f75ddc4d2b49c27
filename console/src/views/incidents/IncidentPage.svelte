<!-- An incident, on a phone and at a desk. Opening the page changes nothing: mail scanners follow links. -->
<script lang="ts">
  import WhatChanged from '../../changes/WhatChanged.svelte';
  import { plural } from '../../format/words';
  import { display } from '../../state/display.svelte';
  import { useSites } from '../../state/overview.svelte';
  import { route } from '../../state/route.svelte';
  import Icon from '../../ui/Icon.svelte';
  import Loaded from '../../ui/Loaded.svelte';
  import Actions from './Actions.svelte';
  import { Detail } from './detail.svelte';
  import Heading from './Heading.svelte';
  import Members from './Members.svelte';
  import Procedure from './Procedure.svelte';
  import Timeline from './Timeline.svelte';

  const sites = useSites();
  const id = $derived(route.params.id ?? '');
  const detail = new Detail(() => id);
</script>

<div class="view">
  <Loaded from={detail}>
    {#snippet children({ incident, alerts, steps, included })}
      {#if incident.unknown}
        <div class="notice" data-tone="unknown" role="status" title={incident.unknown_reason}>
          <Icon name="offline" />
          <p>
            <strong>{sites.titleOf(incident.node)} cannot be reached.</strong> This is the last known state.
            {#if incident.may_act}Changes wait for it, and commands cannot run.{/if}
            {#if incident.pending}{plural(incident.pending, 'entry is', 'entries are')} waiting.{/if}
          </p>
        </div>
      {/if}
      <div class="scroll">
        <article class="stack">
          <Heading {incident} />
          <div class="parts">
            <div class="stack side">
              <Members {incident} {alerts} {included} />
              {#if steps.length}<Procedure {incident} {steps} />{/if}
              {#if !display.active}<WhatChanged incident={id} />{/if}
            </div>
            <Timeline {incident} {included} entries={detail.timeline} warnings={detail.warnings} />
          </div>
          <footer class="stack tight"><Actions {incident} /></footer>
        </article>
      </div>
    {/snippet}
  </Loaded>
</div>

<style>
  .view {
    background: none;
    container-type: inline-size;
  }
  .notice {
    border-width: 0 0 1px;
    border-radius: 0;
    font-size: 13px;
  }
  .parts :global(*) {
    scroll-margin-bottom: 88px; /* clear of the footer */
  }
  article {
    position: relative;
    max-width: 1280px;
    min-height: 100%;
    margin: 0 auto;
    padding: 16px 12px 0;
  }
  .parts {
    display: grid;
    align-items: start;
    gap: 16px;
  }
  footer {
    position: sticky;
    bottom: 0;
    margin: auto -12px 0;
    padding: 10px 12px;
    border-top: 1px solid var(--line);
    background: var(--canvas);
  }
  @container (min-width: 860px) {
    article {
      --beside-actions: 320px;
      padding: 24px;
    }
    .parts {
      grid-template-columns: minmax(0, 3fr) minmax(0, 2fr);
    }
    .side {
      order: 1;
    }
    footer {
      position: absolute;
      inset: 24px 24px auto auto;
      width: 300px;
      margin: 0;
      padding: 0;
      border: 0;
    }
  }
</style>
