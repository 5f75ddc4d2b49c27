<!-- The changes and commands in the day before an alert or an incident. -->
<script lang="ts">
  import Changes from './Changes.svelte';

  let { alert, incident }: { alert?: string; incident?: string } = $props();
</script>

<section class={incident ? 'card' : 'stack part'} aria-label="What changed">
  <header class="row">
    <svelte:element this={incident ? 'h2' : 'h3'} class="grow">What changed</svelte:element>
    <span class="muted small">in the day before</span>
  </header>
  <div class={{ pad: incident }}>
    <Changes query={{ alert, incident, limit: 3 }} empty="No related change or command is recorded." />
  </div>
</section>

<style>
  .part {
    flex: none;
    padding-top: 16px;
    border-top: 1px solid var(--line);
  }
</style>
