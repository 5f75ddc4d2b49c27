<!-- What is abnormal about a value, as colour, shape and word. Nothing while all is well. -->
<script lang="ts">
  import Status from '../../../ui/Status.svelte';
  import Time from '../../../ui/Time.svelte';
  import type { Shown } from '../values.svelte';
  import Overridden from './Overridden.svelte';

  let { of: shown }: { of: Pick<Shown, 'doubt' | 'alarm' | 'override'> } = $props();
  const [doubt, alarm] = $derived([shown.doubt, shown.alarm]);
</script>

{#if doubt}
  <span class="row small toned verdict" data-tone={doubt.tone} title={doubt.detail}>
    <Status word="" tone={doubt.tone} text={doubt.word} />{#if doubt.since}<Time at={doubt.since} bare />{/if}
  </span>
{/if}
{#if alarm}
  <span class="row small verdict"><Status word="" tone={alarm.tone} text={alarm.word} /></span>
{/if}
<Overridden of={shown} />

<style>
  .verdict {
    display: inline-flex;
    gap: 4px;
    font-weight: 500;
  }
</style>
