<!-- One measurement at a glance, with its course over the last hour. -->
<script lang="ts">
  import type { Reading } from '../api/types';
  import { toneOf } from '../format/tones';
  import { caption } from '../format/words';
  import Trend from '../history/Trend.svelte';
  import Status from '../ui/Status.svelte';
  import Value from '../ui/Value.svelte';

  let { reading, trail, severity }: { reading: Reading; trail?: number[]; severity?: string } = $props();
  const good = $derived(reading.quality === 'good');
</script>

<div
  class={['card', { stale: !good, raised: good && severity }]}
  data-tone={good && severity ? toneOf(severity) : 'normal'}
>
  <span class="soft small clip" title={reading.name}>{caption(reading.name)}</span>
  <strong class="clip"><Value {...reading} /></strong>
  {#if good}<Trend address="{reading.path}:{reading.name}" {trail} large />{:else}<span class="quality small">
      <Status word={reading.reason ?? reading.quality} tone={toneOf(reading.quality)} />
    </span>{/if}
</div>

<style>
  .card {
    padding-top: 12px;
    border-radius: 8px;
  }
  .card > :is(span, strong) {
    padding-inline: 12px;
  }
  strong {
    font-size: 20px;
    line-height: 30px;
    letter-spacing: -0.02em;
  }
  .raised {
    border-color: color-mix(in srgb, var(--tone-mark) 50%, transparent);
    color: var(--tone);
  }
  .quality {
    display: flex;
    align-items: center;
    height: 44px;
  }
</style>
